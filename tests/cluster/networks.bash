# shellcheck shell=bash
# Helpers for the tests of real networks and hosts. Each test has a network and mounts of its own.

# shellcheck source=tests/cluster/mistakes.bash
source "$BATS_TEST_DIRNAME/mistakes.bash"

# own_host: from now on the programs run in namespaces of this test, with the loopback up. It skips the
# test if the user may not create them.
own_host() {
  local program
  unshare --net --mount true 2>/dev/null || skip 'this user may not create namespaces'
  command -v ip >/dev/null || skip 'there is no ip command'
  in_background unshare --net --mount bash -c 'ip link set lo up; mount -t tmpfs none /run; touch entered
    exec tail -f /dev/null'
  host=${helpers[-1]}
  await 60 test -e entered
  mkdir shims
  for program in ip ss mount python3 $(compgen -c kv- | grep -v '\.' | sort -u); do
    printf '#!/bin/sh\nPATH="%s" exec nsenter -t %s -n -m --wd=. "%s" "$@"\n' \
      "$PATH" "$host" "$(PATH=/usr/bin:$PATH command -v "$program")" >"shims/$program"
  done
  chmod +x shims/*
  shims=$PWD/shims
  PATH=$shims:$PATH
}

# As in setup.bash, but the programs must stay behind their shims: outside, the test's addresses
# may be those of other hosts.
start_cluster() {
  kv-cluster up "$@"
  eval "$(kv-cluster env)"
  PATH=${shims:+$shims:}$PATH
}

# own_etc: /etc/kv is empty and the test's own.
own_etc() {
  mkdir etc
  mount -t tmpfs none "$PWD/etc"
  nsenter -t "$host" -m mkdir "$PWD/etc/upper" "$PWD/etc/work"
  mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc/upper,workdir=$PWD/etc/work" /etc ||
    skip 'there are no overlay mounts'
  nsenter -t "$host" -m rm -rf /etc/kv
}

# set_hosts LINE…: the test's /etc/hosts.
set_hosts() {
  printf '%s\n' '127.0.0.1 localhost' "$@" >hosts
  [[ -e hosts-mounted ]] || mount --bind "$PWD/hosts" /etc/hosts
  touch hosts-mounted
}

# endpoint_of MEMBER DAEMON: as in kv.toml, such as `endpoint_of 1 node`.
endpoint_of() {
  sed -n "/^\[$2\]/,/^endpoint/ s/^endpoint = \"\(.*\)\"$/\1/p" "$KV_CLUSTER_DIR/member-$1/kv.toml"
}

port_of() {
  endpoint_of "$@" | sed 's/.*://'
}

pid_of() {
  kv-cluster pids | awk -v member="$1" -v daemon="kv-$2" '$1 == member && $2 == daemon { print $3 }'
}

# set_link BITS_PER_SECOND MILLISECONDS: of each direction.
set_link() {
  echo "$1 $2" >link.new
  mv link.new link
  await 60 grep -qs " $1 $2\$" carried
}

# put_behind_link MEMBER: a member of a --netns cluster reaches the bridge through slow_link.py.
put_behind_link() {
  local bridge address namespace
  [[ -e /dev/net/tun ]] || skip 'there are no TAP devices'
  bridge=$(ip -br link show type bridge | cut -d ' ' -f 1)
  namespace=$bridge-$1
  address=$(ip -n "$namespace" -br -4 address show eth0 | awk '{ print $3 }')
  echo 1e9 0 >./link
  in_background python3 "$BATS_TEST_DIRNAME/slow_link.py" near far link carried
  await 60 test -e carried
  kv-cluster stop "$1"
  ip link delete "$namespace"
  ip link set near master "$bridge" up
  ip link set far netns "$namespace"
  ip -n "$namespace" address add "$address" dev far
  ip -n "$namespace" link set far up
  ip neighbour flush all
  for namespace in $(ip netns list | cut -d ' ' -f 1); do ip -n "$namespace" neighbour flush all; done
  kv-cluster start "$1"
  kv-wait --ready
}

# carried_to_member: prints the bytes so far.
carried_to_member() {
  cut -d ' ' -f 1 carried
}

# start_hosts MEMBERS [OPTION…]: each member has its own address. client.toml names the first three.
start_hosts() {
  own_host
  start_cluster "$@" --netns
  (umask 077 && kv-access add shop --role write >printed.toml && : >client.toml)
  sed "s|^endpoint = .*|endpoint = \"$(cut -d , -f 1-3 <<<"$KV_ENDPOINT")\"|" printed.toml >client.toml
  kv-wait --settled --timeout 60s
}

# shellcheck disable=SC2034 # The tests use it.
as_client=(env -u KV_ENDPOINT -u KV_KEY_FILE KV_CONFIG=client.toml KV_ALLOW_LOCAL_USERS=true)
