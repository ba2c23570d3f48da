#!/usr/bin/env bats
# The console of kv-http, in headless Chromium.
# bats file_tags=browser

load gateways

@test "the console shows a cluster, keys as text, a killed member within five seconds, and stale data" {
  start_http_cluster 3
  run_script http/browser.py "$url/" shows_a_cluster
}

@test "the console asks for the token" {
  (umask 077 && echo 'sécret' >token)
  start_http_cluster 1 --set "http.token_file=$PWD/token"
  run_script http/browser.py "$url/" asks_for_the_token sécret
}
