#!/usr/bin/env bats
# The README's example, and the tutorial.

load gateways

@test "the README's example runs and prints what it shows" {
  start_cluster 3
  local http redis
  http=$(free_port)
  until redis=$(free_port) && [[ $redis != "$http" ]]; do :; done
  sed "s/7080/$http/; s/6379/$redis/; s/redis-cli /&-p $redis /" "$project/README.md" >README.md
  "$project/tests/readme_run" --readme "$PWD/README.md" Example
}

@test "the tutorial runs and prints what it shows, in at most 1,200 words" {
  local sections tutorial=$project/docs/tutorial.md
  mapfile -t sections < <(sed -n '/^## Next steps/d; s/^## //p' "$tutorial")
  # The tutorial's cluster is below the test's directory, so that it can be found after a failure.
  TMPDIR=$KV_CLUSTER_DIR "$project/tests/readme_run" --readme "$tutorial" "${sections[@]}" || {
    KV_CLUSTER_DIR=$(echo "$KV_CLUSTER_DIR"/tmp.*/) kv-cluster down --purge
    false
  }
  (($(wc -w <"$tutorial") <= 1200))
}

@test "readme_run fails if a command fails or prints something else" {
  printf '# One\n    $ seq 3\n    1\n    3\n# Two\n    $ false\n' >page
  printf '# Three\n    $ echo 7 keys; echo more\n    12 keys\n    …\n    $ echo 7 keys\n    7 values\n    …\n' >>page
  assert_exit 1 "$project/tests/readme_run" --readme "$PWD/page" One
  assert_message 'other output for: seq 3'
  assert_exit 1 "$project/tests/readme_run" --readme "$PWD/page" Two
  assert_message 'exit 1 from: false'
  assert_exit 1 "$project/tests/readme_run" --readme "$PWD/page" Three
  assert_message 'other output for: echo 7 keys'
  assert_exit 0 "$project/tests/readme_run" --readme "$PWD/page" --skip 'keys$' Three
  assert_exit 2 "$project/tests/readme_run" --readme "$PWD/page" Four
}
