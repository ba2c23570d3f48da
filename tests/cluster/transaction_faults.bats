#!/usr/bin/env bats
# Transactions while members are killed, paused and added.

load mistakes

# bats file_tags=faults

start_bank() {
  start_cluster 3 --partitions 8
  kv-keyspace create bank --kind cp --transactions
  export KV_KEYSPACE=bank
}

# transfer_until_stopped NAME: each transfer stores a receipt, and its exit code goes to ./outcomes.
transfer_until_stopped() {
  local count=0 from to code
  cat >"filter-$1" <<'END'
IFS='"' read -r _ from _ a _ to _ b _ receipt _
echo "{\"$from\":$((a - 1)),\"$to\":$((b + 1)),\"$receipt\":\"$from $to\"}"
END
  KV_ENDPOINT=$(tr , '\n' <<<"$KV_ENDPOINT" | shuf | paste -sd ,)
  until [[ -e stop ]]; do
    from=$((RANDOM % 10)) code=0
    to=$(((from + 1 + RANDOM % 9) % 10))
    kv-txn "account$from" "account$to" "receipt-$1-$((++count))" --with ". ./filter-$1" 2>>errors || code=$?
    echo "receipt-$1-$count $code" >>outcomes
  done
}

sum_until_stopped() {
  until [[ -e stop ]]; do
    if kv-get --snapshot account{0..9} >snapshot 2>>errors; then awk '{ sum += $2 } END { print sum }' snapshot >>sums; fi
  done
}

has_progressed() {
  (($(grep -c ' 0$' outcomes) >= $1 && $(wc -l <sums) >= $2))
}

await_progress() {
  await 120 has_progressed $(($(grep -c ' 0$' outcomes) + 100)) $(($(wc -l <sums) + 5))
}

# metric_sum NAME
metric_sum() {
  kv-metrics | awk -v name="$1{" 'index($0, name) == 1 { sum += $2 } END { print sum }'
}

@test "twenty loops move money while members are killed and paused, and one joins" {
  start_bank
  seq -f $'account%g\t100' 0 9 | kv-put --tsv
  touch outcomes sums
  local name member loops=()
  for name in {1..20}; do
    in_background transfer_until_stopped "$name"
    loops+=($!)
  done
  in_background sum_until_stopped
  loops+=($!)
  await_progress
  for member in 1 2 3; do
    kv-cluster kill "$member"
    await_progress
    kv-cluster start "$member"
    kv-wait --ready --timeout 120s
    kv-cluster pause $((member % 3 + 1))
    await_progress
    kv-cluster resume $((member % 3 + 1))
  done
  kv-wait --ready --timeout 120s
  kv-cluster add
  await_progress
  touch stop
  wait "${loops[@]}"
  kv-wait --settled --timeout 120s

  assert_equal "$(sort -u sums)" 1000
  kv-scan --prefix receipt --tsv >receipts
  # Only after exit 4 may a receipt either exist or be missing.
  assert_equal "$(awk 'NR == FNR { stored[$1]; next } $2 !~ /^[0345]$/ || ($2 != 4 && ($2 == 0) != ($1 in stored))' receipts outcomes)" ''
  assert_equal "$(kv-scan --prefix account --tsv)" \
    "$(awk '{ --by[$2]; ++by[$3] } END { for (name in by) print name "\t" 100 + by[name] }' receipts | sort)"
}

# Prints, for each key, the intent that its first replica has. Each kv-explain waits a moment for a stopped kv-repair.
intents() {
  xargs -P 50 -n 1 kv-explain --json <names | jq -c '.replicas[.slots[0] | tostring].record.intent // empty'
}

has_no_intents() {
  [[ $(metric_sum kv_node_intents) == 0 ]]
}

has_commits() {
  (($(metric_sum kv_coordinator_transaction_commits_total) > 50))
}

# Kills a coordinator in the midst of 32 transactions, and adds the steps that they had reached to ./steps.
strand_transactions() {
  in_background kv-bench --endpoint "$(coordinator 1)" --workload transfer --records 100 --clients 32 --seconds 600
  local bench=$!
  await 60 has_commits
  kv-cluster kill 1 kv-coordinator
  kill -KILL "$bench"
  kv-cluster start 1 kv-coordinator
  await 60 kv-explain --endpoint "$(coordinator 1)" any
  intents | jq -sr 'group_by(.attempt)[] | select(any(.others != [])) | "committed=\(any(.committed)) locks=\(length)"' >>steps
}

@test "a coordinator is killed at each step, and gets, scans, puts and kv-repair settle what it leaves" {
  start_bank
  seq -f 'bench:%012g' 0 99 >names
  seq 100 | paste names - >records
  kv-put --tsv <records
  local member round=0 settled=0
  touch steps
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  while ((round < 3 || $(sort -u steps | wc -l) < 4)); do
    ((++round <= 30))
    strand_transactions
    # The transactions swap values, so half of one would duplicate a value.
    case $((round % 3)) in
      0) kv-get --tsv - <names >found ;;
      1) kv-scan --tsv >found ;;
      2) kv-put --tsv <records && kv-scan --tsv | tee found | cmp - records ;;
    esac
    assert_equal "$(cut -f 2 found | sort -n)" "$(seq 100)"
    # The next round restarts the coordinator that has counted them, and may strand no intent.
    settled=$((settled + $(metric_sum kv_coordinator_intents_settled_total)))
  done
  ((settled > 0))

  # Nobody reads these keys, and the kv-nodes have restarted since they stored the intents.
  strand_transactions
  until [[ -n $(intents) ]]; do strand_transactions; done
  xargs -P 50 -n 1 kv-explain <names >explained
  grep -qE '^member . intent .*, primary bench:' explained
  for member in 1 2 3; do kv-cluster kill "$member"; done
  for member in 1 2 3; do kv-cluster start "$member"; done
  kv-wait --settled --timeout 120s
  assert_equal "$(intents)" ''
  assert_equal "$(kv-scan --tsv | cut -f 2 | sort -n)" "$(seq 100)"

  # The kv-repair of member 1 leads, and needs another member's coordinator.
  strand_transactions
  kv-cluster kill 1 kv-coordinator
  await 60 has_no_intents
  kv-cluster start 1
  kv-wait --ready --timeout 120s
}
