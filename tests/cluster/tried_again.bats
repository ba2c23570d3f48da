#!/usr/bin/env bats
# A put is one write, however often it is tried: what was read, deleted or written meanwhile stands.

load setup

# A key whose puts member $1 mints: its partition's first slot.
key_minted_at() {
  local i
  for ((i = 0; i < 200; i++)); do
    if [[ $(kv-explain --json "k$i" | jq '.slots[0]') == "$1" ]]; then
      printf 'k%d\n' "$i"
      return
    fi
  done
  fail "no key of 200 is minted at member $1"
}

# Whether member $1's kv-node is up by what the members say.
has_node() { kv-status --json | jq -e ".members[$1 - 1].daemons[\"kv-node\"]" >/dev/null; }
shows() { [[ $(kv-get --r 1 "$1" 2>/dev/null) == "$2" ]]; }

# Prints how many attempts at puts and deletes the coordinators have begun.
attempts() {
  local member
  for member in 1 2 3; do
    "$BATS_TEST_DIRNAME/ask" "ipc://$KV_CLUSTER_DIR/member-$member/coordinator" coordinator
  done | jq -s 'map(.puts) | add'
}

attempts_exceed() {
  (($(attempts) > $1))
}

@test "a value that was deleted while its put was on its way does not come back" {
  start_cluster 3 --partitions 16
  local key
  key=$(key_minted_at 1)
  kv-cluster pause 2 kv-node
  kv-cluster pause 3 kv-node
  kv-put --timeout 30s "$key" v 2>put.log 3>&- &
  local put=$!
  await 60 shows "$key" v
  kv-del --w 1 "$key"
  run kv-get --r 1 "$key"
  assert_failure 1
  # The delete is over, so the next attempt is a retry of the put.
  await 60 attempts_exceed "$(attempts)"
  kv-cluster resume 2 kv-node
  kv-cluster resume 3 kv-node
  wait "$put" || fail "kv-put: $(cat put.log)"
  kv-wait --settled --timeout 60s
  run kv-get "$key"
  assert_failure 1
}

# bats test_tags=faults
@test "an old try in a coordinator's socket does not take away what was written since" {
  start_cluster 3 --partitions 16
  local member key endpoints=$KV_ENDPOINT
  # Nothing is repaired meanwhile.
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  key=$(key_minted_at 3)
  # A client that is connected to the coordinator of member 1.
  mkfifo pairs
  KV_ENDPOINT=$endpoints kv-put --tsv --timeout 45s <pairs 2>put.log 3>&- &
  local put=$!
  exec 7>pairs
  printf 'first\tv\n' >&7
  await 60 shows first v
  kv-cluster pause 1 kv-coordinator
  kv-cluster kill 3 kv-node
  printf '%s\told\n' "$key" >&7
  # Its first try lies in the socket of member 1; the second one is done elsewhere.
  export KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-2/coordinator
  await 60 shows "$key" old
  exec 7>&-
  wait "$put" || fail "kv-put: $(cat put.log)"
  # The node that missed it comes back and takes another client's put first.
  kv-cluster start 3 kv-node
  await 30 has_node 3
  kv-put --sibling "$key" new
  kv-cluster resume 1 kv-coordinator
  KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-1/coordinator kv-get first
  for member in 1 2 3; do kv-cluster start "$member" kv-repair; done
  kv-wait --settled --timeout 60s
  kv-get --siblings "$key" | jq -r .value | sort >found
  printf 'new\nold\n' | cmp - found || fail "there is: $(cat found)"
}
