#!/usr/bin/env bats
# The Debian package, in a world of its own: file system, processes and network are a copy that goes
# with the test.
# bats file_tags=package

load setup

setup_file() {
  "$project/scripts/package" "$BATS_FILE_TMPDIR/built"
  # The hosts of the recipes install it many times, which is faster without compression.
  dpkg-deb --raw-extract "$BATS_FILE_TMPDIR"/built/*.deb "$BATS_FILE_TMPDIR/tree"
  dpkg-deb --root-owner-group -Znone --build "$BATS_FILE_TMPDIR/tree" "$BATS_FILE_TMPDIR"
}

in_a_copy_of_this_host() {
  timeout "${seconds-300}" unshare --mount-proc --pid --net --fork --kill-child "$BATS_TEST_DIRNAME/package_world" "$@"
}

@test "the package makes a cluster with its units, and purged it leaves nothing" {
  in_a_copy_of_this_host "$BATS_TEST_TMPDIR/probe" true 2>/dev/null ||
    skip "no namespaces or overlay file system here"
  # With systemd where it may run, else without.
  boot=()
  if seconds=30 in_a_copy_of_this_host --boot "$BATS_TEST_TMPDIR/probe" /bin/true >/dev/null 2>&1; then
    boot=(--boot)
  else
    echo '# systemd does not run here: the units are run without it' >&3
  fi
  in_a_copy_of_this_host "${boot[@]}" "$BATS_TEST_TMPDIR/world" \
    "$BATS_TEST_DIRNAME/package_steps" "$BATS_FILE_TMPDIR"/built/*.deb
}

# Prints this process's control groups in the hierarchies that systemd manages.
own_control_groups() {
  local mount_point
  if mount_point=$(findmnt -n -o TARGET -t cgroup -O name=systemd); then
    echo "$mount_point$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)"
  fi
  if mount_point=$(findmnt -n -o TARGET -t cgroup2); then
    echo "$mount_point$(sed -n 's/^0:://p' /proc/self/cgroup)"
  fi
}

follow_recipes() { # SCENARIO
  local groups code=0
  seconds=30 in_a_copy_of_this_host --boot "$BATS_TEST_TMPDIR/probe" /bin/true &>/dev/null || skip 'systemd does not run here'
  mapfile -t groups < <(own_control_groups | sed "s|$|/kv-test-$$|")
  KV_TEST_CGROUPS=${groups[*]} timeout 280 unshare --mount-proc --pid --net --fork --kill-child \
    "$BATS_TEST_DIRNAME/recipe_steps" "$1" "$BATS_FILE_TMPDIR"/*.deb || code=$?
  await 30 find "${groups[@]}" -type d -delete
  return "$code"
}

# bats test_tags=heavy
@test "the recipes for installation, backups and routine work run as written, under systemd on mounted disks" {
  follow_recipes routine
}

# bats test_tags=heavy
@test "the recipes for upgrades and new keys run as written" {
  follow_recipes upgrades
}

# bats test_tags=heavy
@test "the recipes for failed members and disks run as written" {
  follow_recipes repairs
}

# bats test_tags=heavy
@test "the recipes for copies, new addresses and lost voters run as written" {
  follow_recipes recoveries
}

# bats test_tags=heavy
@test "the recipes for NAT and for a lost data centre run as written" {
  follow_recipes sites
}

# bats test_tags=heavy
@test "the recipe for scaling takes a spare host over ssh, and gives it back" {
  follow_recipes scaling
}
