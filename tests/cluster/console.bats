#!/usr/bin/env bats
# The console of kv-http, in headless Chromium.
# bats file_tags=browser

load http

# in_browser SCENARIO [ARGUMENT…]
in_browser() {
  run_script http/browser.py "$url/" "$@"
}

# start_with_token TOKEN
start_with_token() {
  (umask 077 && echo "$1" >token)
  start_http_cluster 1 --set "http.token_file=$PWD/token"
}

@test "the console shows a cluster, keys as text, a killed member within five seconds, and stale data" {
  start_http_cluster 3
  in_browser shows_a_cluster
}

@test "the console asks for the token" {
  start_with_token sécret
  in_browser asks_for_the_token sécret
}

@test "behind nginx, the console lists keys, and does not blame the cluster for the proxy's error" {
  start_http_cluster 1
  { seq -f 'user:%03g	v' 100 && printf 'user:\xff\tbinary key\nother\tv\n'; } | kv-put --tsv
  start_nginx "location / { proxy_pass $url; }"
  in_browser works_behind_a_proxy "$(kv-node --version | cut -d ' ' -f 2)"
}

@test "the title claims nothing once the token is refused" {
  start_with_token first
  in_browser claims_nothing_without_the_token first
}

@test "a gateway that is down or paused does not make the token wrong" {
  start_with_token right
  in_browser blames_no_token_for_a_gateway_that_is_down right
}

@test "a value that cannot be read as text is shown in hexadecimal" {
  use_http 1
  in_browser shows_binary_values_in_hexadecimal
}

@test "different keys look different, and a copied key finds its value" {
  use_http 1
  in_browser tells_keys_apart
}

@test "the charts have the rate and latency of every kind of request" {
  use_http 1
  in_browser charts_every_kind_of_request "$cp"
}

@test "the console shows read-only and full keyspaces, and the writes that they refuse" {
  use_http 1
  in_browser shows_refused_writes "$ap" "$cp"
}

@test "the chosen keyspace stays chosen when keyspaces are dropped" {
  use_http 1
  in_browser keeps_the_chosen_keyspace "$ap" "$cp"
}

@test "a list of keys and a value name their keyspace" {
  use_http 1
  in_browser names_the_keyspace_of_a_result "$ap" "$cp"
}

@test "the charts have a gap where the gateway was down or paused" {
  start_http_cluster 1
  in_browser leaves_gaps_in_the_charts
}

@test "rates are rounded" {
  use_http 1
  in_browser rounds_rates
}

@test "long keys and names do not widen the page" {
  use_http 1
  in_browser fits_a_narrow_screen
}

@test "a keyspace's size is marked as an estimate while a member is down" {
  start_http_cluster 4
  in_browser marks_estimates
}

@test "buttons do not lose the focus" {
  use_http 1
  in_browser keeps_the_focus
}

@test "findings are shown with their code, severity, evidence and cure" {
  use_http 1
  in_browser shows_findings
}

@test "a gateway that may not read keys has a console without them" {
  use_http 1
  in_browser hides_keys_from_a_monitor
}

@test "an arrow marks each of N, R and W that is changing" {
  use_http 1
  in_browser shows_changing_quorums
}

@test "a keyspace's ttl is shown exactly" {
  use_http 1
  in_browser shows_the_exact_ttl
}

@test "every finding is shown with its cure, also an outage" {
  start_http_cluster 1
  in_browser shows_every_cure
}

@test "values that differ in invisible characters look different" {
  use_http 1
  in_browser tells_values_apart
}

@test "the table of keyspaces fits a long name" {
  start_http_cluster 1
  in_browser fits_a_long_keyspace_name
}

@test "on a phone, the value of a chosen key comes into view" {
  use_http 1
  in_browser scrolls_to_the_value
}
