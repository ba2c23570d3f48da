#!/usr/bin/env bats
# The parts of the examples that need no containers.

load setup

@test "the Kubernetes example's certificate is valid for each DNS name of the gateway's service" {
  cd "$BATS_TEST_TMPDIR"
  bash "$project/examples/kubernetes/make-keys" shop
  local name certificate=kv-redis/certificate.pem
  for name in localhost kv-redis{,.shop{,.svc{,.cluster.local}}}; do
    openssl verify -CAfile "$certificate" -verify_hostname "$name" "$certificate"
  done
  run openssl verify -CAfile "$certificate" -verify_hostname kv-redis.default "$certificate"
  assert_failure
}
