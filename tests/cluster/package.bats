#!/usr/bin/env bats
# The Debian package, in a world of its own: file system, processes and network are a copy that goes
# with the test.
# bats file_tags=package

load setup

in_a_copy_of_this_host() {
  timeout "${seconds-300}" unshare --mount-proc --pid --net --fork --kill-child "$BATS_TEST_DIRNAME/package_world" "$@"
}

@test "the package makes a cluster as operations.md says, and purged it leaves nothing" {
  in_a_copy_of_this_host "$BATS_TEST_TMPDIR/probe" true 2>/dev/null ||
    skip "no namespaces or overlay file system here"
  package=$("$BATS_TEST_DIRNAME/../../scripts/package" "$BATS_TEST_TMPDIR")
  # With systemd where it may run, else without.
  boot=()
  if seconds=30 in_a_copy_of_this_host --boot "$BATS_TEST_TMPDIR/probe" /bin/true >/dev/null 2>&1; then
    boot=(--boot)
  else
    echo '# systemd does not run here: the units are run without it' >&3
  fi
  in_a_copy_of_this_host "${boot[@]}" "$BATS_TEST_TMPDIR/world" \
    "$BATS_TEST_DIRNAME/package_steps" "$package"
}
