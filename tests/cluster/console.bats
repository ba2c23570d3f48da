#!/usr/bin/env bats
# The console of kv-http, in headless Chromium.
# bats file_tags=browser

load http

@test "the console shows a cluster, keys as text, a killed member within five seconds, and stale data" {
  start_http_cluster 3
  run_script http/browser.py "$url/" shows_a_cluster
}

@test "the console asks for the token" {
  (umask 077 && echo 'sécret' >token)
  start_http_cluster 1 --set "http.token_file=$PWD/token"
  run_script http/browser.py "$url/" asks_for_the_token sécret
}

@test "behind nginx, the console lists keys, and does not blame the cluster for the proxy's error" {
  start_http_cluster 1
  { seq -f 'user:%03g	v' 100 && printf 'user:\xff\tbinary key\nother\tv\n'; } | kv-put --tsv
  start_nginx "location / { proxy_pass $url; }"
  run_script http/browser.py "$url/" works_behind_a_proxy "$(kv-node --version | cut -d ' ' -f 2)"
}
