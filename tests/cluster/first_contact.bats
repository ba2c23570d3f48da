#!/usr/bin/env bats
# What a newcomer meets first: the command kv, kv-cluster --port, and the package without root.

load commands

# Prints a port that is free together with the two after it.
free_port() {
  python3 - <<'END'
import random, socket
while True:
    port = random.randrange(10000, 19000)
    try:
        for each in range(port, port + 3):
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", each))
    except OSError:
        continue
    print(port)
    break
END
}

@test "kv runs a command with its arguments, input and exit code" {
  use_shared_cluster 1 --partitions 4
  printf 'a\0b' | kv put 'odd key'
  kv get 'odd key' | cmp - <(printf 'a\0b')
  assert_exit 1 kv get missing
  stop_pauses
  assert_exit 0 kv cluster status
  assert_exit 2 kv gte
  assert_equal "$(<err)" "kv: there is no command 'gte'; kv lists the commands"
  local pair
  for pair in ls:scan set:put rm:del delete:del; do
    assert_exit 2 kv "${pair%:*}" key
    assert_message "use kv ${pair#*:}"
  done
  assert_exit 2 kv ../kv-get
  assert_exit 2 kv '' get key
  assert_exit 2 kv repair
  grep -q 'is a daemon' err
}

@test "kv help shows the overview and a command's page" {
  assert_exit 0 kv help
  grep -q '^TERMS' out
  assert_exit 0 kv help get
  grep -q 'kv-get - print the value' out
  grep -q 'The keyspace to work in' <(tr -s ' \n' ' ' <out)
  assert_exit 0 kv help toml
  assert_exit 2 kv help nothing
}

@test "--port gives each coordinator its port, also after a restart and for a new member" {
  port=$(free_port)
  kv-cluster up 1 --partitions 4 --port "$port"
  kv-put --endpoint "tcp://127.0.0.1:$port" greeting hello
  assert_exit 2 env KV_CLUSTER_DIR="$KV_CLUSTER_DIR/other" kv-cluster up 1 --port "$port"
  grep -q "port $port is in use" err
  kv-cluster down
  assert_exit 2 kv-cluster up 1 --partitions 4 --port $((port + 1))
  grep -q "was made with --port $port:" err
  kv-cluster up 1 --partitions 4
  kv-cluster add
  assert_equal "$(kv-get --endpoint "tcp://127.0.0.1:$((port + 1))" greeting)" hello
  assert_exit 2 kv-cluster up 1 --port 65536
  # Closed connections linger in the kernel's table, and must not count as a listener.
  kv-cluster down --purge
  kv-cluster up 1 --partitions 4 --port "$port"
}

# bats test_tags=package
@test "the package, only unpacked, runs a cluster, and names no file of the source tree" {
  dpkg-deb --extract "$("$project/scripts/package" "$PWD")" tree
  # shellcheck disable=SC2016
  env -i HOME="$PWD" PATH=/usr/bin:/bin KV_CLUSTER_DIR="$KV_CLUSTER_DIR" bash -ec '
    tree/usr/bin/kv-cluster up 3 --partitions 4
    eval "$(tree/usr/bin/kv-cluster env)"
    [[ $(type -P kv-get) == "$PWD"/tree/* ]]
    kv put greeting hello
    [[ $(kv get greeting) == hello ]]
    kv help cluster | grep "throwaway cluster" >/dev/null
    kv-cluster down'
  zcat tree/usr/share/man/*/* >pages
  for program in tree/usr/bin/*; do
    "$program" --help
  done >>pages
  assert_exit 1 grep -a 'scripts/' pages tree/usr/share/doc/kv/operations.md tree/usr/bin/kv-get
  assert_equal "$(ls -m tree/usr/share/doc/kv/examples)" 'client, compose, kubernetes, member.toml, scale.d'
}
