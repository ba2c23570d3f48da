#!/usr/bin/env bats
# Pipelines do no harm if a stage fails, if data looks like an instruction, or if another client writes meanwhile.

load http

@test "a failed stage of a filter stores nothing" {
  use_http 3
  kv-put k a && kv-put --sibling k b
  assert_exit 8 kv-merge k --with 'false | echo erased'
  assert_exit 8 kv-merge k --files --with 'grep c "$@" | wc -l'
  assert_equal "$(kv-get --siblings k | wc -l)" 2
  export KV_KEYSPACE=$cp
  kv-put k kept
  assert_exit 8 kv-txn k --with 'false | echo "{\"k\":null}"'
  assert_exit 8 kv-update k --with 'gunzip | gzip'
  grep -q "head .* grep " err
  assert_equal "$(kv-get k)" kept
}

@test "kv-del does not take values for keys" {
  use_http 3
  printf '%s\t%s\n' session:1 user:ann user:ann Ann | kv-put --tsv
  kv-scan --prefix session: -0 >pairs
  assert_exit 2 kv-del -0 <pairs
  assert_message --keys
  assert_exit 2 kv-del --keys user:ann
  assert_equal "$(kv-scan --count)" 2
  kv-scan --prefix session: --keys -0 | kv-del --keys -0
  assert_equal "$(kv-scan --keys)" user:ann
}

# line_from SOURCE: prints the key k with its context.
line_from() {
  case $1 in
    get) kv-get --jsonl k ;;
    scan) kv-scan --jsonl --siblings ;;
    http) curl -fsS "$url/v1/$KV_KEYSPACE/k?siblings" ;;
  esac
}

# write_with WRITER: replaces or deletes k with the context in the file `line`.
write_with() {
  jq -r .context line >context
  case $1 in
    put) kv-put --context context k stale ;;
    del) kv-del --context context k ;;
    put-line) kv-put --jsonl <line ;;
    del-line) kv-del --jsonl <line ;;
    txn) kv-txn --jsonl <line ;;
    http-put) curl -fsS -X PUT -H "Kv-Context: $(<context)" --data-binary stale "$url/v1/$KV_KEYSPACE/k" ;;
    http-del) curl -fsS -X DELETE -H "Kv-Context: $(<context)" "$url/v1/$KV_KEYSPACE/k" ;;
  esac
}

WRITERS=(put del put-line del-line http-put http-del)

# assert_contexts_honoured WRITER…
assert_contexts_honoured() {
  local source writer
  for source in get scan http; do
    for writer; do
      kv-put k first && kv-put k second && line_from "$source" >line
      write_with "$writer" || fail "$writer has refused the context of $source"
      kv-put k third && line_from "$source" >line && kv-put k later
      write_with "$writer" || [[ $KV_KEYSPACE == "$cp" ]]
      kv-get --siblings k | grep -q '"later"' || fail "$writer has lost a write with the context of $source"
    done
  done
}

@test "a printed context is accepted, and protects a later write" {
  use_http 3
  assert_contexts_honoured "${WRITERS[@]}"
  KV_KEYSPACE=$cp assert_contexts_honoured "${WRITERS[@]}" txn
}

@test "an lww keyspace refuses a delete with a context, and lets the later put win" {
  use_http 3
  export KV_KEYSPACE=$ap-lww
  kv-keyspace create "$KV_KEYSPACE" --lww
  assert_exit 1 kv-get --context-to missing k
  kv-put k first && line_from scan >line && kv-put k later
  assert_exit 2 kv-del --context missing k
  assert_message 'is lww'
  local writer
  assert_equal "$(kv-get k)" later
  for writer in put put-line http-put; do
    kv-put k later && write_with "$writer"
    [[ $(kv-get k) != later ]] || fail "$writer has not replaced the value"
  done
  jq -c '.key = "copy"' line | kv-put --jsonl
  jq -c 'del(.context)' line | kv-del --jsonl
  assert_equal "$(kv-scan)" $'copy\tfirst'
}

# on_terminal COMMAND…: prints what the command writes to a terminal.
on_terminal() {
  python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' "$@" </dev/null | sed 's/\r$//'
}

@test "listings show control characters as escapes on a terminal, and pipes get the bytes" {
  use_http 3
  export KV_KEYSPACE=$cp
  local key=$'k\e[2K\xc2\x9b' value=$'\e]0;é\a\xc2\x9b\r\n.' options
  kv-put "$key" "$value"
  for options in '' --keys --meta --csv -0 --jsonl '--keys -0'; do
    # shellcheck disable=SC2086 # There may be none, or several.
    on_terminal kv-scan $options
  done >shown
  {
    on_terminal kv-get --tsv "$key"
    on_terminal kv-get -0 "$key"
    on_terminal kv-get --meta "$key"
    on_terminal kv-explain "$key"
    on_terminal kv-txn "$key" --print --with 'jq -cM .'
  } >>shown
  assert_equal "$(grep -aoF '[2K' shown | wc -l)" 12
  assert_equal "$(LC_ALL=C tr -dc '\033\007\233' <shown | wc -c)" 0
  assert_equal "$(on_terminal kv-scan)" 'k\x1b[2K\xc2\x9b'$'\t''\x1b]0;é\x07\xc2\x9b\r\n.'
  assert_equal "$(on_terminal kv-scan --csv | tr -d '\r')" 'k\x1b[2K\xc2\x9b,"\x1b]0;é\x07\xc2\x9b\x0d\x0a."'
  kv-scan -0 | cmp - <(printf '%s\0' "$key" "$value")
  assert_equal "$(kv-scan --jsonl)" '{"key":"k\u001b[2K\u009b","value":"\u001b]0;é\u0007\u009b\r\n."}'
  on_terminal kv-get "$key" | grep -qF $'\e]0;'
}
