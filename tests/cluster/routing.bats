#!/usr/bin/env bats
# Clients that learn the ring, as they are deployed: over TCP with keys, and from a file of kv-access.

load networks

on_host() {
  nsenter -t "$host" -n "$@"
}

# counts gets|puts: prints how many have arrived at each member's coordinator.
counts() {
  kv-metrics | awk -v name="kv_coordinator_$1{" 'index($1, name) == 1 { print $2 }'
}

# shares gets|puts COMMAND…: runs the command, and writes each member's percentage of these requests to `shares`.
shares() {
  counts "$1" >before
  "${@:2}" >out
  counts "$1" | paste - before |
    awk '{ all += each[NR] = $1 - $2 } END { for (m = 1; m <= NR; ++m) print 100 * each[m] / all }' >shares
}

# assert_used MEMBERS COMMAND…: exactly these members get requests.
assert_used() {
  shares "${@:2}"
  assert_equal "$(awk '$1 > 0 { print NR }' shares | xargs)" "$1"
}

# assert_even FILE: no number in it is over 1.4 times their mean.
assert_even() {
  awk '{ all += $1; if ($1 > most) most = $1 } END { exit !(all > 0 && most <= 1.4 * all / NR) }' "$1" ||
    fail "not even: $(xargs <"$1")"
}

# Prints the processor time that each member's daemons have used, in clock ticks.
processor_times() {
  local member pid
  kv-cluster pids | grep '^[0-9]' | while read -r member _ pid; do
    awk -v member="$member" '{ print member, $14 + $15 }' "/proc/$pid/stat"
  done | awk '{ time[$1] += $2 } END { for (m = 1; m in time; ++m) print time[m] }'
}

# has_served gets|puts COUNT: so many have arrived since `before` was written.
has_served() {
  counts "$1" | paste - before | awk -v least="$2" '{ all += $1 - $2 } END { exit all < least }'
}

json_records() {
  seq -f '{"key":"%g","value":"x"}' "$1"
}

http_status() {
  on_host curl -s -o body -w '%{http_code}' "${@:2}" "http://127.0.0.1:7080$1"
}

@test "endpoints from a file are routed, and those from a flag or the environment are not" {
  start_hosts 5 --partitions 32
  pairs 20000 value >records
  cut -f 1 records >keys
  assert_used '1 2 3 4 5' puts "${as_client[@]}" kv-put --tsv <records
  assert_used '1 2 3 4 5' gets "${as_client[@]}" kv-get --tsv - <keys
  cmp out records
  third=$(endpoint_of 3 coordinator)
  assert_used 3 gets "${as_client[@]}" kv-get --endpoint "$third" --tsv - <keys
  assert_used 3 gets "${as_client[@]}" KV_ENDPOINT="$third" kv-get --tsv - <keys
  assert_used '1 2 3 4 5' gets "${as_client[@]}" KV_ROUTING=true kv-get --endpoint "$third" --tsv - <keys
  sed -i "s|^endpoint = .*|endpoint = \"$third\"\nrouting = false|" client.toml
  assert_used 3 gets "${as_client[@]}" kv-get --tsv - <keys
}

@test "a client behind a firewall sends every request once, to the coordinator that it can reach" {
  start_hosts 4 --partitions 16
  pairs 10000 value | tee records | kv-put --tsv
  address=$(endpoint_of 1 coordinator | sed 's|tcp://||; s|:.*||')
  on_host nft -f - <<<"table inet wall { chain out { type filter hook output priority 0; ip daddr != $address counter drop; }; }"
  cut -f 1 records | "${as_client[@]}" kv-get --timeout 60s --tsv - | cmp - records
  on_host nft list table inet wall | grep 'counter packets [1-9]'
  on_host nft delete table inet wall
  assert_equal "$(counts gets | xargs)" '10000 0 0 0'
}

@test "a member's daemons do without TCP among themselves" {
  start_hosts 1 --partitions 4
  ip -n "$(ip netns list | cut -d ' ' -f 1)" link set lo down
  kv-put key value
  kv-cluster restart 1 kv-node
  assert_equal "$(kv-get --timeout 30s key)" value
}

@test "a client stays in its data centre, also without the members that it lists there" {
  start_hosts 8 --dc 2 --partitions 16
  kv-keyspace create near --placement dc1=3,dc2=3 --r local-quorum --w local-quorum
  export KV_KEYSPACE=near
  in_background "${as_client[@]}" kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  json_records 5000 >records
  load_records() { [[ $(http_status '/v1/near/' --data-binary @records) == 20? ]]; }
  assert_used '1 3 5 7' puts load_records
  kv-cluster stop 1 kv-coordinator
  kv-cluster stop 3 kv-coordinator
  load_records
  kv-cluster start 1
  kv-cluster start 3
  assert_equal "$(counts puts | sed -n 'n; p' | xargs)" '0 0 0 0'
}

# bats test_tags=faults
@test "a Db that is idle during a rolling restart stays in its data centre" {
  start_hosts 6 --dc 2 --partitions 8
  sed -i "s|^endpoint = .*|endpoint = \"$(cut -d , -f 1-2 <<<"$KV_ENDPOINT")\"|" client.toml
  pairs 500 value | kv-put --tsv
  {
    echo 'unset KV_CONFIG'
    kv-cluster env | grep -v PATH=
    printf 'kv-cluster restart %s kv-coordinator\n' 1 3 5
    echo 'kv-wait --settled --timeout 60s'
  } >restart
  # The scan deletes the keys one by one, and waits for the restarts before the last ones.
  on_host "${as_client[@]}" "$project/build/tests/cluster/kv_db_calls" scan remove=1 at=k490 \
    'during=bash -e restart >&2' >out
  assert_equal "$(wc -l <out) $(counts puts | sed -n 'n; p' | xargs)" '500 0 0 0'
}

# bats test_tags=faults
@test "a watch leaves a coordinator that is cut off from the key's replicas, or warns" {
  start_hosts 6 --partitions 8
  kv-keyspace create settings --kind cp
  export KV_KEYSPACE=settings
  kv-put mode old
  local replicas others=() list='' member replica
  mapfile -t replicas < <(kv-explain --json mode | jq '.slots[]')
  for member in {1..6}; do [[ " ${replicas[*]} " == *" $member "* ]] || others+=("$member"); done
  for member in "${others[@]}" "${replicas[@]}"; do list+=${list:+,}$(endpoint_of "$member" coordinator); done
  in_background kv-watch mode --endpoint "$list" >all.out
  in_background kv-watch mode --endpoint "${list%%,*}" >one.out 2>one.err
  in_background "${as_client[@]}" KV_ENDPOINT="${list%%,*}" kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  in_background nsenter -t "$host" -n curl -sN 'http://127.0.0.1:7080/v1/settings/mode?watch&warnings' >http.out
  in_background nsenter -t "$host" -n curl -sN 'http://127.0.0.1:7080/v1/settings/mode?watch' >plain.out
  await 30 grep -q synced http.out
  await 30 grep -q synced plain.out
  await 30 grep -q synced all.out
  await 30 grep -q synced one.out
  for member in "${others[@]}"; do
    for replica in "${replicas[@]}"; do kv-cluster cut "$member" "$replica"; done
  done
  kv-put --endpoint "${list##*,}" mode new
  await 60 grep -q '"new"' all.out
  await 60 grep -q 'changes may be late.*too few of them are replicas' one.err
  await 60 grep -q '"event":"warning".*too few of them are replicas' http.out
  kv-cluster heal
  await 60 grep -q '"event":"recovered"' http.out
  await 60 grep -q '"new"' plain.out
  assert_exit 1 grep -E 'warning|recovered' plain.out
}

@test "a revoked key is denied although a listed member is down" {
  start_hosts 3 --partitions 4
  kv-access remove shop
  kv-wait --settled --timeout 60s
  run "${as_client[@]}" kv-get key
  assert_output --partial 'does not let this key in'
  kv-cluster stop 2
  assert_exit "$status" "${as_client[@]}" kv-get --timeout 3s key
}

@test "a coordinator that lacks the map is unavailable, and denies no key" {
  start_hosts 3 --partitions 4
  kv-put key value
  local first=${KV_ENDPOINT%%,*} daemon
  for daemon in kv-gossip kv-coordinator; do kv-cluster kill 1 "$daemon"; done
  kv-cluster start 1 kv-coordinator
  assert_exit 3 "${as_client[@]}" kv-get --endpoint "$first" --timeout 2s key
  assert_message 'cannot check keys until it has the cluster map'
  kv-cluster start 1 kv-gossip
  assert_exit 0 "${as_client[@]}" kv-get --endpoint "$first" --timeout 60s key
}

@test "a routed get crosses between hosts four times" {
  start_hosts 6 --partitions 32
  pairs 10000 value | tee records | kv-put --tsv --w all
  # A read on another member than the coordinator's adds two crossings to the client's two. Member M has the
  # address that ends in M. Hedges begin later, and the first gets of a client are not routed yet.
  has_four_crossings() {
    cut -f 1 records | "${as_client[@]}" kv-get --trace --tsv - 2>&1 >/dev/null | awk '
      / at tcp:/ { own = $NF; sub(/:[0-9]+$/, ":", own); sub(/.*[.]/, "", own); crossings[++gets] = 2 }
      /from 0 us/ && $5 != own { crossings[gets] += 2 }
      END { for (get = gets - 999; get <= gets; ++get) if (crossings[get] != 4) exit 1 }'
  }
  await 60 has_four_crossings
  if KV_ROUTING=false has_four_crossings; then fail 'the count does not depend on routing'; fi
}

# bats test_tags=faults
@test "cp gets that another data centre serves leave a gateway's local quorums where they are" {
  start_hosts 6 --dc 2 --partitions 16
  kv-keyspace create near --strict --placement dc1=3,dc2=3 --r local-quorum --w local-quorum
  kv-keyspace create far --kind cp --placement dc1=1,dc2=2
  kv-put --keyspace near --w all key old
  kv-put --keyspace far key value
  in_background "${as_client[@]}" kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  for near in 1 3 5; do
    for far in 2 4 6; do kv-cluster cut "$near" "$far"; done
  done
  assert_equal "$(http_status /v1/near/key -X PUT --data-binary new)" 204
  for _ in {1..40}; do
    assert_equal "$(http_status /v1/far/key) $(http_status /v1/near/key) $(<body)" '200 200 new'
  done
}

@test "a gateway that sends only transactions leaves a frozen coordinator" {
  start_hosts 3 --partitions 8
  kv-keyspace create orders --kind cp --transactions
  in_background "${as_client[@]}" KV_ROUTING=false KV_TIMEOUT=3s kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  order() { http_status '/v1/orders/?txn' --data-binary "{\"key\":\"$1\",\"value\":\"x\"}"; }
  stop_pauses
  assert_equal "$(order first)" 204
  kv-cluster pause 1 kv-coordinator
  assert_equal "$(order second) $(order third) $(order fourth)" '504 204 204'
}

@test "new threads and forked children of a Db use the members that it has learned" {
  start_hosts 4 --partitions 8
  sed -i "s|^endpoint = .*|endpoint = \"$(endpoint_of 1 coordinator)\"|" client.toml
  pairs 500 value | kv-put --tsv
  # The first scan deletes the keys one by one. The listed coordinator stops at the last, and then the program forks.
  on_host "${as_client[@]}" "$project/build/tests/cluster/kv_db_calls" scan remove=1 fork=1 threads=4 \
    at=k500 'during=kv-cluster stop 1 kv-coordinator' >out
  assert_equal "$(wc -l <out) $(pid_of 1 coordinator)" '500 '
}

# bats test_tags=faults
@test "a coordinator with another clock refuses a routed put that its client has given up" {
  unshare --time true || skip 'there are no time namespaces'
  start_hosts 3 --partitions 8
  in_background unshare --time --monotonic 86400 --fork --kill-child "${as_client[@]}" KV_TIMEOUT=2s kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  json_records 2000 >records
  assert_used '1 2 3' puts http_status '/v1/default/' --data-binary @records
  counts refused >before
  for member in 1 2 3; do kv-cluster pause "$member" kv-coordinator; done
  assert_equal "$(http_status /v1/default/late -X PUT --data-binary value)" 504
  for member in 1 2 3; do kv-cluster resume "$member" kv-coordinator; done
  await 20 has_served refused 1
  kv-wait --settled --timeout 60s
  assert_exit 1 kv-get --r all late
  assert_equal "$(http_status /v1/default/prompt -X PUT --data-binary value)" 204
  kill -KILL "${helpers[-1]}"
}

# bats test_tags=faults
@test "a paused coordinator with another clock does not apply an old put of a client without routing" {
  unshare --time true || skip 'there are no time namespaces'
  start_hosts 3 --partitions 8
  kv-keyspace create locks --kind cp
  in_background unshare --time --monotonic 86400 --fork --kill-child "${as_client[@]}" KV_TIMEOUT=2s \
    KV_ENDPOINT="$(endpoint_of 1 coordinator)" kv-http --ready-fd 4 4>ready
  await 20 test -s ready
  assert_equal "$(http_status /v1/locks/key -X PUT --data-binary first)" 204
  counts refused >before
  kv-cluster pause 1 kv-coordinator
  assert_equal "$(http_status /v1/locks/key -X PUT --data-binary old)" 504
  kv-put --endpoint "$(endpoint_of 2 coordinator)" --keyspace locks key new
  kv-cluster resume 1 kv-coordinator
  await 20 has_served refused 1
  assert_equal "$(http_status /v1/locks/key) $(<body)" '200 new'
  kill -KILL "${helpers[-1]}"
}

@test "every frame has the role of its own connection, while connections of two roles come and go" {
  start_hosts 3 --partitions 8
  (umask 077 && kv-access add viewer --role read >viewer.toml)
  kv-wait --settled --timeout 60s
  configs=(client viewer) writers=()
  for client in {1..40}; do
    config=${configs[client <= 2 ? client - 1 : RANDOM % 2]}
    seq -f "$config-$client-%g"$'\tvalue' $((1 + RANDOM % 300)) | tee -a "$config.sent" |
      "${as_client[@]}" KV_CONFIG="$config.toml" kv-put --tsv --timeout 60s 2>>"$config.log" &
    writers+=("$!")
    ((RANDOM % 3)) || wait "$!" || true
  done
  wait "${writers[@]}" || true
  grep -q denied viewer.log
  assert_equal "$(kv-scan --count --prefix viewer)" 0
  assert_equal "$(kv-scan --count)" "$(wc -l <client.sent)"
}

# Starts a proxy for member 1. Its endpoint is in the file `proxy`, and it waits for the FIFO `release`.
start_holding_proxy() {
  namespace=$(ip netns list | cut -d ' ' -f 1 | grep -e '-1$')
  mkfifo release
  in_background ip netns exec "$namespace" python3 "$BATS_TEST_DIRNAME/holding_proxy.py" \
    "$(endpoint_of 1 coordinator)" release >proxy
  await 20 test -s proxy
}

@test "a large put that a proxy has held beyond its retry is refused, although the replicas have forgotten that" {
  start_hosts 3 --partitions 8
  start_holding_proxy
  "${as_client[@]}" KV_ENDPOINT="$(<proxy),$(endpoint_of 2 coordinator)" kv-put key "$(printf '%20000s' old)"
  # The key's record remembers the retry until it is purged.
  kv-del --w 3 key
  kv-repair-now --reclaim --timeout 60s >/dev/null
  kv-put --w 3 key new
  for member in 1 2 3; do kv-cluster restart "$member" kv-node; done
  await 20 kv-put --w 3 --strict other value
  echo >release
  await 20 grep -q answered proxy
  assert_equal "$(kv-get key | tr -d ' ')" new
}

@test "the first put of a connection is refused if a proxy has held it beyond its deadline" {
  unshare --time true || skip 'there are no time namespaces'
  start_hosts 3 --partitions 8
  start_holding_proxy
  assert_exit 4 unshare --time --monotonic 86400 --fork "${as_client[@]}" KV_ENDPOINT="$(<proxy)" \
    kv-put --timeout 2s key "$(printf '%1000s' old)"
  kv-put key new
  echo >release
  await 20 grep -q answered proxy
  assert_equal "$(kv-get key)" new
}

@test "the first put of a connection is not left to TCP once it has been retried elsewhere" {
  start_hosts 3 --partitions 8
  first=$(endpoint_of 1 coordinator)
  namespace=$(ip netns list | cut -d ' ' -f 1 | grep -e '-1$')
  # The packets of the handshake are smaller or larger.
  ip netns exec "$namespace" nft -f - <<<"table inet wall { chain in { type filter hook input priority 0;
    tcp dport ${first##*:} meta length 901-1450 counter drop; }; }"
  "${as_client[@]}" kv-put --timeout 9s key "$(printf '%1000s' old)"
  ip netns exec "$namespace" nft list table inet wall | grep 'counter packets [1-9]'
  assert_equal "$(ss -Htn dst "${first#tcp://}" | awk '$3 > 1000')" ''
}

# bats test_tags=heavy
@test "a pipeline on nine members keeps within its budget of frames" {
  start_hosts 9 --partitions 256
  local keys=120000 before
  frames() { kv-metrics | awk '/^kv_node_frames[{]/ { all += $2 } END { print all }'; }
  # In the order of the input, the kv-nodes get a frame for about every second key.
  within_budget() {
    before=$(frames)
    "${as_client[@]}" "$@" --timeout 60s >out
    before=$(($(frames) - before))
    echo "# $1: $before frames for $keys keys" >&3
    ((before <= keys / 6))
  }
  seq "$keys" | sed 's/.*/key&\t&/' >records
  cut -f 1 records >keys
  within_budget kv-put --tsv <records
  within_budget kv-get --tsv - <keys
  cmp out records
  within_budget kv-del - <keys
  assert_equal "$(kv-scan --count)" 0
}

@test "kv-get needs little memory when tiny values are followed by large ones" {
  start_cluster 1 --partitions 64
  seq -f 'small%g' 30000 | tee keys | sed 's/$/\tv/' | kv-put --tsv
  seq -f 'large%g' 1000 | tee -a keys | sed "s/\$/\t$(printf '%0100000d' 0)/" | sed 's/\t.*/&&&&/; s/\t//2g' | kv-put --tsv
  KV_ROUTING=true /usr/bin/python3 -c 'import resource, subprocess, sys
subprocess.run(["kv-get", "--tsv", "--timeout", "60s", "-"], check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, file=sys.stderr)' <keys 2>peak | cut -f 1 | cmp - keys
  echo "# peak: $(<peak) KiB for 400 MB" >&3
  (($(<peak) < 160000))
}

# bats test_tags=drill, heavy
@test "heavy clients of three members load nine evenly, and outlive the first three without a failed request" {
  export KV_TIMER_SPEEDUP=1
  start_hosts 3 --partitions 128 --redis 6379 --http 7080
  kv-bench --workload load --value-bytes 100 --clients 64
  declare -A clients
  for workload in get put; do
    in_background "${as_client[@]}" kv-bench --workload "$workload" --value-bytes 100 --clients 256 --seconds 3600 \
      --timeout 120s --json >"$workload.json"
    clients[$workload]=${helpers[-1]}
  done
  # redis-benchmark ends at the first error.
  in_background nsenter -t "$host" -n redis-benchmark -t set,get -r 10000 -n 8000 -c 256 -l -q >/dev/null
  clients[redis]=${helpers[-1]}
  kv-cluster add 6

  kill -STOP "${clients[@]}"
  for turn in get:gets:40000 put:puts:15000 redis:puts:8000; do
    IFS=: read -r client kind requests <<<"$turn"
    counts "$kind" >before
    processor_times >began
    kill -CONT "${clients[$client]}"
    # Each look costs every member the same, so frequent looks would hide an uneven load.
    until has_served "$kind" "$requests"; do sleep 1; done
    kill -STOP "${clients[$client]}"
    processor_times | paste - began | awk '{ print $1 - $2 }' >used
    echo "# processor time under $client: $(xargs <used)" >&3
    assert_even used
  done
  kill -CONT "${clients[@]}"

  for member in 1 2 3; do kv-cluster remove "$member"; done
  KV_ENDPOINT=$(endpoint_of 4 coordinator)
  counts puts >before
  await 60 has_served puts 5000
  kill "${clients[@]}"
  wait "${clients[get]}" "${clients[put]}" || true
  jq -e -s 'length == 2 and all(.operations > 0 and (.errors | add // 0) == 0)' get.json put.json
  wait "${clients[redis]}" || assert_equal $? 143
  # kv-http was idle all the time.
  assert_equal "$(http_status /v1/default/key -X PUT --data-binary value)" 204
  assert_equal "$(http_status /health)" 200
  assert_equal "$(on_host redis-cli incr visits)" 1
}
