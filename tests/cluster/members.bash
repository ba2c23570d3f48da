# shellcheck shell=bash
# Helpers for tests that change or kill members while a client writes and reads.

# shellcheck source=tests/cluster/mistakes.bash
source "$BATS_TEST_DIRNAME/mistakes.bash"

# put_and_record FILE [OPTION…]: puts its pairs, and returns the exit code of kv-put. All pairs are
# appended to ./sent, and those that kv-put did not reject to ./acknowledged.
put_and_record() {
  local code=0
  cat "$1" >>sent
  : >rejects
  kv-put --tsv --rejects rejects "${@:2}" <"$1" || code=$?
  if [[ $code == 0 ]]; then
    cat "$1" >>acknowledged
  elif [[ -s rejects ]]; then
    jq -r .key rejects | awk -F '\t' 'NR == FNR { rejected[$1]; next } !($1 in rejected)' - "$1" >>acknowledged
  fi
  return "$code"
}

# Every acknowledged pair is stored, and every stored pair was sent. ./found gets the stored pairs.
assert_acknowledged_are_stored() {
  [[ -s acknowledged ]] || fail 'no put was acknowledged'
  kv-scan --tsv --prefix key- --timeout 60s | sort >found
  assert_equal "$(sort acknowledged | comm -23 - found | head -n 5)" ''
  assert_equal "$(sort sent | comm -13 - found | head -n 5)" ''
}

# Puts batches of unique keys, and reads one key of each back, until ./stop exists. Failures go to ./failed.
serve_until_stopped() {
  local batch=0 key members
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    batch=$((batch + 1))
    members=("$KV_CLUSTER_DIR"/member-*)
    printf -v KV_ENDPOINT 'ipc://%s/coordinator,' "${members[@]}"
    KV_ENDPOINT=${KV_ENDPOINT%,}
    awk -v batch="$batch" 'BEGIN {
      for (i = 0; i < 100; i++) printf "key-%06d-%03d\tvalue %d of batch %d\n", batch, i, i, batch }' >batch.tsv
    put_and_record batch.tsv 2>>said || echo "put of batch $batch: $?" >>failed
    printf -v key 'key-%06d-007' "$batch"
    [[ $(kv-get "$key" 2>>said) == "value 7 of batch $batch" ]] || echo "get of batch $batch" >>failed
  done
}

has_acknowledged() {
  (($(wc -l <acknowledged) >= $1))
}

# await_puts COUNT: waits until COUNT more puts are acknowledged.
await_puts() {
  await 120 has_acknowledged $(($(wc -l <acknowledged) + $1))
}

# Starts the client, and returns when its first puts are acknowledged.
begin_serving() {
  touch failed acknowledged
  serve_until_stopped 3>&- &
  server=$!
  await_puts 100
}

# Stops the client. A kill may leave a put unknown, so only acknowledged puts must be stored.
end_serving_after_kills() {
  touch stop
  wait "$server"
  eval "$(kv-cluster env)"
  kv-wait --settled --timeout 120s
  assert_acknowledged_are_stored
}

# Stops the client. No request has failed, and every put is stored.
end_serving() {
  end_serving_after_kills
  assert_equal "$(cat failed said | grep -v ' rejected 0 ' | head -n 5)" ''
  sort sent | cmp - found
}

# Prints how many replicas each member has, in the order of the members' numbers.
copies() {
  kv-member --json | jq -r '[.[].slots] | join(" ")'
}

# Prints the members' numbers.
member_numbers() {
  kv-member --json | jq -r '[.[].member] | join(" ")'
}
