#!/usr/bin/env bats
# The systemd units, by systemd's own tools.
# bats file_tags=package

load setup

@test "systemd takes the units, and finds them well locked up" {
  type -P systemd-analyze >/dev/null || skip "no systemd-analyze here"
  local unit name
  for unit in "$BATS_TEST_DIRNAME"/../../daemons/systemd/*.service.in; do
    name=$(basename "$unit" .in)
    # An instance, of a program that is there.
    sed 's|^ExecStart=[^ ]*|ExecStart=/bin/true|' "$unit" >"$BATS_TEST_TMPDIR/${name/@/@1}"
  done
  for unit in "$BATS_TEST_TMPDIR"/*.service; do
    # 13 stands for 1.3, of 10.
    run systemd-analyze security --offline=true --threshold=13 --no-pager "$unit"
    assert_success
  done
}
