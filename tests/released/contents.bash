# shellcheck shell=bash
# Prints what a cluster holds, in a way that works with the programs of every release. make_archive saves this output
# of a release's programs, and tests/cluster/released.bats compares it with that of today's.

print_keyspaces() {
  kv-keyspace list --json | jq -c '.[] | del(.keys, .bytes, .is_estimate)'
}

# A line for each sibling. Its context is left out, because that may change while the value stays.
print_records() (
  set -o pipefail
  local name
  for name in "$@"; do
    kv-scan --keyspace "$name" --keys --jsonl --timeout 60s |
      kv-get --keyspace "$name" --siblings --meta --jsonl --timeout 60s - |
      jq -c --arg keyspace "$name" '{$keyspace} + del(.context, .source)' || return
  done
)

print_clients() {
  kv-access list --json | jq -c '.[]'
}

print_members() {
  kv-status --json | jq -c '{cluster, partitions}, (.members[] | {member, dc, rack, host, weight})'
}

# print_redis_values PORT: the type, expiry and value of every key in the first two databases.
print_redis_values() {
  local database key type cli
  local -A readers=([string]='get @' [hash]='hgetall @' [set]='smembers @' [zset]='zrange @ 0 -1 withscores'
    [list]='lrange @ 0 -1')
  for database in 0 1; do
    [[ $(redis-cli -p "$1" select "$database") == OK ]] || continue
    cli=(redis-cli -p "$1" -n "$database")
    for key in $("${cli[@]}" --scan | LC_ALL=C sort); do
      type=$("${cli[@]}" type "$key")
      printf '%s %s: %s\n' "$database" "$key" "$type"
      printf '%s\n' "pexpiretime $key" "${readers[$type]/@/$key}" | "${cli[@]}" --no-raw
    done
  done
}

# save_contents DIRECTORY: writes the files keyspaces and records.
save_contents() {
  local names
  mkdir -p "$1"
  print_keyspaces >"$1/keyspaces"
  mapfile -t names < <(jq -r .name "$1/keyspaces" | LC_ALL=C sort)
  print_records "${names[@]}" >"$1/records"
}
