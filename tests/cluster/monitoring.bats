#!/usr/bin/env bats
# Metrics, alert rules and the dashboard, with promtool and a real Prometheus.

load gateways

root=$BATS_TEST_DIRNAME/../..

metric_is() {
  kv-metrics | grep -qxF "$1 $2"
}

# The sum of the series whose line begins with the text.
sum_of() {
  kv-metrics | awk -v start="$1" 'index($0, start) == 1 { sum += $NF } END { print sum + 0 }'
}

# True if Prometheus answers the query with a number.
has_data() {
  curl -fsS "$prometheus/api/v1/query" --data-urlencode "query=$1" |
    jq -e 'any(.data.result[]; .value[1] != "NaN")' >/dev/null
}

@test "docs/metrics.md is the table's, and each alert has a test and a recipe" {
  kv-metrics --describe | diff - "$root/docs/metrics.md"
  local name
  while read -r name; do
    grep -qx " *- alertname: $name" "$BATS_TEST_DIRNAME/http/alerts_test.yml" || fail "$name has no test"
  done < <(sed -n 's/^ *- alert: //p' "$root/monitoring/kv-alerts.yml")
  sed -n 's/^## //p' "$root/docs/troubleshooting.md" | tr 'A-Z ' a-z- >anchors
  while read -r name; do
    grep -qx -- "$name" anchors || fail "troubleshooting.md has no recipe $name"
  done < <(sed -n 's/^ *runbook_url: .*troubleshooting.md#//p' "$root/monitoring/kv-alerts.yml")
  while read -r name; do
    grep -qE "^\| \`(${name}|${name%_*})\`" "$root/docs/metrics.md" || fail "there is no metric $name"
  done < <(grep -ohE 'kv_[a-z_]+' "$root"/monitoring/kv-* | sort -u)
}

# bats test_tags=prometheus
@test "promtool accepts the alert rules, and their tests pass" {
  promtool check rules "$root/monitoring/kv-alerts.yml"
  promtool test rules "$BATS_TEST_DIRNAME/http/alerts_test.yml"
}

# Grafana shows the last point of a range query, however old it is. A tile without data has the colour
# of its first threshold.
@test "no tile of the dashboard stays green without current data" {
  run jq -c '[.panels[] | select(.type == "stat") |
    all(.targets[]; .instant and .range == false) and .fieldConfig.defaults.thresholds.steps[0].color != "green"] |
    unique' "$root/monitoring/kv-dashboard.json"
  assert_output '[true]'
}

# bats test_tags=prometheus
@test "the dashboard's verdict is 'unreachable' once the cluster's metrics are gone" {
  jq '.panels[] | select(.title == "Verdict")' "$root/monitoring/kv-dashboard.json" >tile
  assert_equal "$(jq -r '.fieldConfig.defaults.mappings[0].options["3"].text' tile)" unreachable
  local query
  query=$(jq '.targets[0].expr | gsub("[$]job"; "kv")' tile)
  cat >verdict.yml <<END
tests:
  - interval: 1m
    input_series: [{series: 'kv_cluster_health{job="kv"}', values: 0 stale}]
    promql_expr_test:
      - {expr: $query, eval_time: 0m, exp_samples: [{labels: '{}', value: 0}]}
      - {expr: $query, eval_time: 1m, exp_samples: [{labels: '{}', value: 3}]}
END
  promtool test rules verdict.yml
}

# Leaves the metrics of a cluster that has served requests in the file `page`.
fetch_metrics() {
  use_http 3
  kv-keyspace alter "$ap" --bytes-max 1GiB
  kv-put a 1
  kv-del b
  curl -fsS "$url/health"
  await 20 eval 'curl -fsS "$url/metrics" >page && grep -q ^kv_keyspace_keys page'
}

@test "released metrics stay, and all listed ones exist" {
  fetch_metrics
  kv-metrics --describe | sed -n 's/^| `\([a-z_0-9]*\)`.*/\1/p' | sort >listed
  assert_equal "$(grep -vxFf listed "$BATS_TEST_DIRNAME/http/released_metrics.txt")" ''
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt
  start_http tls 30s "certificate_file = '$PWD/tls.crt'" "private_key_file = '$PWD/tls.key'"
  curl -fsS --cacert tls.crt "https://localhost:$port/health"
  # These two lists are empty in a small cluster, except while a member is slow.
  lacks_only_empty_lists() {
    curl -fsS --cacert tls.crt "https://localhost:$port/metrics" | awk '$2 == "TYPE" { print $3 }' >present
    grep -vxFf present listed | grep -v '^kv_redis\|_levels_' | xargs >missing.log
    [[ $(<missing.log) == 'kv_coordinator_silent kv_repair_purges_wait_for' ]]
  }
  await 30 lacks_only_empty_lists
}

# bats test_tags=prometheus
@test "promtool objects to no new metric" {
  promtool --version
  fetch_metrics
  promtool check metrics <page >objections 2>&1 || true
  assert_equal "$(awk 'NR == FNR { released[$1]; next } !($1 in released)' \
    "$BATS_TEST_DIRNAME/http/released_metrics.txt" objections)" ''
}

@test "metrics count keyspaces, requests of both kinds, failing partitions and voters" {
  start_cluster 4 --partitions 4
  kv-keyspace create locks --kind cp
  seq -f $'k%04g\t12345' 3000 | kv-put --tsv
  kv-del k0001
  kv-put --ttl 1ms k0002 brief
  kv-put --keyspace locks --if-absent a 1
  assert_exit 5 kv-put --keyspace locks --if-absent a 2
  await 20 metric_is 'kv_keyspace_keys{keyspace="default"}' 2998
  await 20 metric_is 'kv_keyspace_bytes{keyspace="default"}' 29980
  await 20 metric_is 'kv_keyspace_keys{keyspace="locks"}' 1
  # Each try of a request counts. tests/bench/request_counts checks that a quiet cluster needs no retry.
  local retries timed conflicts
  retries=$(($(sum_of 'kv_coordinator_puts{') - 3004))
  timed=$(sum_of kv_request_duration_seconds_count)
  conflicts=$(kv-metrics | awk '/outcome="conflict"/ { sum += $2 } END { print sum }')
  ((timed >= 3004 && timed <= 3004 + retries && conflicts >= 1 && conflicts <= 1 + retries)) ||
    fail "$timed requests were timed, with $conflicts conflicts and $retries retries"
  await 20 metric_is kv_cluster_voters_able 3
  kv-cluster kill 1
  kv-cluster kill 2
  await 20 metric_is kv_cluster_health 2
  await 20 metric_is kv_cluster_voters_able 1
  (($(sum_of kv_cluster_partitions_unreadable) > 0 && $(sum_of kv_cluster_partitions_unwritable) > 0))
}

# bats test_tags=prometheus
@test "Prometheus has data for every query of the dashboard, and a killed member fires its alert" {
  start_http_cluster 3
  local listen query
  listen=127.0.0.1:$(free_port)
  prometheus=http://$listen
  sed 's/for: .*/for: 1s/' "$root/monitoring/kv-alerts.yml" >rules.yml
  cat >prometheus.yml <<END
global: {scrape_interval: 3s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs: [{job_name: kv, static_configs: [{targets: ['127.0.0.1:$port']}]}]
END
  prometheus --config.file=prometheus.yml --web.listen-address="$listen" --storage.tsdb.path=data >prometheus.log 2>&1 3>&- &
  started+=($!)
  jq -r '.panels[].targets[].expr' "$root/monitoring/kv-dashboard.json" |
    sed 's/\$job/kv/g; s/\$__rate_interval/1m/g; s/ or vector(3)$//' >queries
  (($(wc -l <queries) > 20))
  has_data_under_load() { kv-put a 1 && kv-get a >/dev/null && has_data "$1" 2>/dev/null; }
  while read -r query; do
    await 60 has_data_under_load "$query"
  done <queries
  run has_data 'ALERTS{alertname="KvMemberDown"}'
  assert_failure
  kv-cluster kill 2
  await 60 has_data 'ALERTS{alertname="KvMemberDown", alertstate="firing", member="2"}'
}
