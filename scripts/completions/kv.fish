# Completes a command of kv in fish: its options, from its own --help; keyspaces and keys, from the
# cluster that KV_ENDPOINT or the settings' file names. fish loads it by the command's name, which is
# this file's.

function __kv_keys
    set --local line (commandline --current-process --tokenize | string join ' ')
    set --local keyspace (string replace --regex --filter '.* (?:-k|--keyspace)[= ](\S+).*' -- '--keyspace=$1' "$line")
    kv-scan --keys --limit 100 --timeout 500ms $keyspace --prefix (commandline --current-token) 2>/dev/null
end

function __kv_keyspaces
    kv-keyspace list --no-sizes --timeout 500ms 2>/dev/null | awk 'NR > 1 { print $1 }'
end

# The actions that a command's help names, such as kv-member's.
function __kv_actions --argument-names command
    $command --help 2>/dev/null | awk '
    /^  [A-Z]/ || NF == 0 { within = /^  ACTION / }
    within { sub(/^  ACTION/, ""); text = text " " $0 }
    END {
      gsub(/ or /, ",", text)
      count = split(text, actions, /[,;]/)
      for (i = 1; i <= count; ++i) {
        split(actions[i], words, " ")
        if (words[1] != "") print words[1]
      }
    }'
end

function __kv_complete --argument-names command
    set --local help ($command --help 2>/dev/null)
    set --local within 0
    for line in $help
        if string match --quiet 'options:' -- $line
            set within 1
        else if test -z "$line"
            set within 0
        end
        test $within = 1; or continue
        string match --quiet --regex '^  (?:-(?<short>\w), )?--(?<long>[-\w]+)(?: (?<value>\S+))?(?:  +(?<what>.*))?$' -- $line
        or continue
        set --local words --command $command --long-option $long --description "$what"
        test -n "$short"; and set --append words --short-option $short
        test -n "$value"; and set --append words --require-parameter
        switch $long
            case keyspace
                set --append words --no-files --arguments '(__kv_keyspaces)'
            case prefix from
                test "$value" = DIR; or set --append words --no-files --arguments '(__kv_keys)'
        end
        complete $words
    end
    if string match --quiet --regex ' \[?KEY' -- $help[1]
        complete --command $command --condition 'not __fish_contains_opt files' --no-files --arguments '(__kv_keys)'
    end
    set --local actions (__kv_actions $command)
    if set --query actions[1]
        # After an action there is its argument; after plan, another action.
        set --local others (string match --invert plan -- $actions)
        complete --command $command --condition "not __fish_seen_subcommand_from $others" --no-files --arguments "$actions"
    end
    if test $command = kv-keyspace
        complete --command $command --condition '__fish_seen_subcommand_from alter empty drop show' --no-files --arguments '(__kv_keyspaces)'
    end
end

# "kv get …" is completed as "kv-get …".
function __kv_after_kv
    set --local words (commandline --current-process --tokenize --cut-at-cursor)
    if not set --query words[2]; or test $words[2] = help
        kv | string replace --regex --filter '^  (\S+) +' '$1\t'
        echo help
    else
        complete --do-complete (string join ' ' -- (string escape -- kv-$words[2] $words[3..]) (commandline --current-token))
    end
end

set --local name (basename (status filename) .fish)
if test $name = kv
    complete --command kv --no-files --arguments '(__kv_after_kv)'
else
    __kv_complete $name
end
