#!/usr/bin/env bats
# The container image, and the examples for Compose and Kubernetes. runc runs their containers.
# bats file_tags=containers,heavy

load setup

# Each change of a pod waits for DNS.
export BATS_TEST_TIMEOUT=1200

setup_file() {
  ((EUID == 0)) || skip 'runc needs root'
  "$project/scripts/image" "$BATS_FILE_TMPDIR/image.tar"
}

run_scenario() {
  docker-compose --file "$project/examples/compose/compose.yaml" config >compose.yaml
  unshare --net --mount /usr/bin/python3 "$BATS_TEST_DIRNAME/containers.py" "$1" "$BATS_FILE_TMPDIR/image.tar" compose.yaml
}

@test "three containers serve both gateways through a rolling replacement with new addresses, and no request fails" {
  run_scenario replace_members
}

@test "a member with 256 MiB and a foreign user id stores more than that, and is not killed" {
  run_scenario limit_memory
}

@test "with lagging DNS, the Kubernetes example forms, grows, is replaced, and loses its founders' volumes" {
  bash "$project/examples/kubernetes/make-keys"
  unshare --net --mount /usr/bin/python3 "$BATS_TEST_DIRNAME/kubernetes_life.py" "$BATS_FILE_TMPDIR/image.tar" \
    "$project/examples/kubernetes/kv.yaml"
}
