#!/usr/bin/env bats
# What the shells complete, from the programs' own --help and from the cluster.

load commands

# complete_in_bash LINE: what Tab would offer at its end, a line each.
complete_in_bash() {
  # shellcheck disable=SC2016
  bash -c 'source "$1/scripts/completions/kv.bash"
    COMP_LINE=$2 COMP_POINT=${#2} COMP_WORDBREAKS=$'"' \\t\\n\"\\'><=;|&(:'"'
    _kv "${2%% *}"
    printf "%s\n" "${COMPREPLY[@]}"' bash "$project" "$1"
}

@test "bash: every option of every command" {
  local program
  for program in "$(dirname "$(type -P kv-get)")"/kv-*; do
    [[ -f $program ]] || continue
    program=${program##*/}
    # Each spelling that stands in the help.
    "$program" --help | sed -nE '/^options:/,/^$/ s/^  (-[^ ]+( -[^ ]+)?).*/\1/p' |
      tr -d , | tr ' ' '\n' | grep -vx -- -- | sort >expected
    complete_in_bash "$program -" | sort | diff - expected
  done
  assert_equal "$(complete_in_bash 'kv-get --si')" --siblings
}

# Stores the keys that the shells find. The completions give up after 500 ms, which a busy machine may
# need, so wrappers give their commands more time.
make_keys() {
  use_shared_cluster 1 --partitions 4
  printf '%s\tx\n' user:1 user:23 'cart 7' | kv-put --tsv 2>/dev/null
  # The tests complete this name, so they share the keyspace.
  kv-keyspace show carts >/dev/null 2>&1 || kv-keyspace create carts >/dev/null
  kv-put --keyspace carts user:77 x
  mkdir patient
  local program
  for program in kv-scan kv-keyspace; do
    printf '#!/bin/bash\nexec %q "${@/#500ms/60s}"\n' "$(type -P "$program")" >"patient/$program"
    chmod +x "patient/$program"
  done
  PATH=$PWD/patient:$PATH
}

@test "bash: keys and keyspaces, with the colons at which readline breaks words" {
  make_keys
  assert_equal "$(complete_in_bash 'kv-get us')" $'user:1\nuser:23'
  assert_equal "$(complete_in_bash 'kv-get user:2')" 23
  assert_equal "$(complete_in_bash 'kv-del --strict ca')" 'cart\ 7'
  assert_equal "$(complete_in_bash 'kv-get --keyspace c')" carts
  assert_equal "$(complete_in_bash 'kv-get --keyspace=c')" carts
  assert_equal "$(complete_in_bash 'kv-get --keyspace carts us')" user:77
  assert_equal "$(complete_in_bash 'kv-get -k c')" carts
  assert_equal "$(complete_in_bash 'kv-get -k carts us')" user:77
  assert_equal "$(complete_in_bash 'kv-scan --keyspace=carts --prefix us')" user:77
  assert_equal "$(complete_in_bash 'kv-restore ')" ''
  assert_equal "$(complete_in_bash 'kv-keyspace --timeout 2s ')" $'create\nalter\nempty\ndrop\nlist\nshow'
  assert_equal "$(complete_in_bash 'kv-keyspace drop c')" carts
  assert_equal "$(complete_in_bash 'kv-member plan rem')" remove
  assert_equal "$(complete_in_bash 'kv-member remove ')" ''
}

# bats test_tags=package
@test "fish: options with what they do, keys and keyspaces" {
  type fish || skip 'there is no fish'
  make_keys
  mkdir completions
  ln -s "$project/scripts/completions/kv.fish" completions/kv-get.fish
  ln -s "$project/scripts/completions/kv.fish" completions/kv-scan.fish
  ln -s "$project/scripts/completions/kv.fish" completions/kv-keyspace.fish
  complete_in_fish() {
    fish --no-config -c "set fish_complete_path $PWD/completions; complete -C '$1'" | cut -f "${2:-1}"
  }
  assert_equal "$(complete_in_fish 'kv-get --sib' 1-)" \
    $'--siblings\tprint all siblings, as JSON Lines with value and dot'
  assert_equal "$(complete_in_fish 'kv-get us')" $'user:1\nuser:23'
  assert_equal "$(complete_in_fish 'kv-scan --prefix ca')" 'cart 7'
  assert_equal "$(complete_in_fish 'kv-get --keyspace c')" carts
  assert_equal "$(complete_in_fish 'kv-get --keyspace carts us')" user:77
  assert_equal "$(complete_in_fish 'kv-get -k carts us')" user:77
  assert_equal "$(complete_in_fish 'kv-keyspace cr')" create
  assert_equal "$(complete_in_fish 'kv-keyspace drop c')" carts
}

# bats test_tags=package
@test "zsh: options, keys and keyspaces, typed on a terminal" {
  type zsh || skip 'there is no zsh'
  make_keys
  cat >type.zsh <<'EOF'
zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell "fpath=($1/scripts/completions \$fpath); autoload -Uz compinit; compinit -u -D"
zpty -w shell 'unsetopt prompt_sp; echo rea""dy'
zpty -r shell all '*ready*'
while IFS=, read -r typed completed; do
  zpty -w -n shell "$typed"$'\t'
  zpty -r shell all "*${(b)completed}*" # waits for it
  zpty -w -n shell $'\C-u'
done
EOF
  timeout 60 zsh -f type.zsh "$project" <<'EOF'
kv-get --sib,siblings
kv-get user:2,user:23
kv-get ca,cart\ 7
kv-scan --prefix ca,cart\ 7
kv-get --keyspace ca,carts
kv-get --keyspace carts us,r:77
kv-get -k ca,carts
kv-get -k carts us,r:77
kv-keyspace cr,create
kv resto,restore
kv get --sib,siblings
kv-keyspace drop ca,carts
EOF
}

@test "bash: kv completes its commands, and then as they do" {
  assert_equal "$(complete_in_bash 'kv resto')" restore
  assert_equal "$(complete_in_bash 'kv help resto')" restore
  assert_equal "$(complete_in_bash 'kv get --si')" --siblings
  assert_equal "$(complete_in_bash 'kv member plan rem')" remove
}

# bats test_tags=package
@test "fish: kv completes its commands, and then as they do" {
  type fish || skip 'there is no fish'
  mkdir completions
  ln -s "$project/scripts/completions/kv.fish" completions/kv.fish
  ln -s "$project/scripts/completions/kv.fish" completions/kv-get.fish
  complete_in_fish() {
    fish --no-config -c "set fish_complete_path $PWD/completions; complete -C '$1'" | cut -f 1
  }
  assert_equal "$(complete_in_fish 'kv resto')" restore
  assert_equal "$(complete_in_fish 'kv get --sib')" --siblings
}
