#!/usr/bin/env bats
# Names, address families, and connections that break in the ways of real networks.

load networks

@test "a cluster over IPv6 alone stores, survives the death of a member, and repairs it" {
  own_host
  ip address add 2001:db8::1/128 dev lo nodad
  ip address delete 127.0.0.1/8 dev lo
  set_hosts '2001:db8::1 host1'
  start_cluster 3 --encrypted --address host1 --partitions 8
  assert_equal "$(ss -Hltn | awk '{ print $4 }' | sed 's/:[0-9]*$//' | sort -u)" '[2001:db8::1]'
  pairs 500 once | kv-put --tsv
  assert_gets default 500 once
  kv-status
  kv-ring
  kv-cluster kill 2
  assert_gets default 500 once
  pairs 500 again | kv-put --tsv
  assert_gets default 500 again
  kv-cluster start 2
  kv-wait --settled --timeout 120s
  assert_gets default 500 again --r all
  assert_equal "$(kv-get --endpoint "tcp://[2001:db8::1]:$(port_of 2 coordinator)" k001)" again
}

@test "a name with several addresses: daemons listen on all their own, and dead ones are passed over" {
  own_host
  ip address add 10.9.0.1/32 dev lo
  ip address add 2001:db8::1/128 dev lo nodad
  # Whatever is sent to these addresses is lost without a word.
  ip link add void type veth peer name void-end
  ip link set void up arp off
  ip link set void-end up
  ip address add 2001:db8:1::1/64 dev void nodad
  set_hosts '2001:db8:1::2 host1' '2001:db8::1 host1' '10.9.0.1 host1'
  start_cluster 2 --encrypted --address host1 --partitions 4
  port=$(port_of 1 coordinator)
  for address in 10.9.0.1 '[2001:db8::1]'; do
    kv-put --endpoint "tcp://$address:$port" --w all key "$address"
  done

  # The resolver puts IPv6 first, and now the only such address is the dead one.
  set_hosts '2001:db8:1::2 host1' '10.9.0.1 host1'
  kv-cluster restart 2
  kv-wait --ready --timeout 60s
  kv-put --endpoint "tcp://host1:$port" --timeout 30s --w all --strict key value
  # The default timeout ends before an attempt to connect does. tests/bench/slow_networks sets a shorter one.
  assert_equal "$(KV_TIMEOUT=${KV_DEAD_ADDRESS_TIMEOUT:-5s} kv-get --endpoint "tcp://host1:$port" --r 1 key)" value
}

@test "clients spread over the members behind one name, and avoid those that are frozen or dead" {
  own_host
  start_cluster 3 --encrypted --partitions 4
  local member endpoint=tcp://members.test:7003
  # The coordinators behind a name share their port.
  for member in 1 2 3; do
    kv-cluster stop "$member"
    sed -i "s|$(endpoint_of "$member" coordinator)|tcp://127.0.0.$member:7003|" "$KV_CLUSTER_DIR/member-$member/kv.toml"
    kv-cluster start "$member"
    KV_ENDPOINT+=,tcp://127.0.0.$member:7003
    await 60 kv-member endpoint "$member=$(endpoint_of "$member" gossip)" --yes
    kv-wait --ready --timeout 60s
  done
  set_hosts 127.0.0.{1,2,3}' members.test'
  kv-put --w all key value
  has_used_all() {
    kv-get --endpoint "$endpoint" key
    [[ $(kv-metrics | grep -c '^kv_coordinator_gets{.*} [1-9]') == 3 ]]
  }
  await 30 has_used_all

  # This long-lived client can connect only to member 1 at first, and later only to member 3.
  kv-cluster pause 2 kv-coordinator
  kv-cluster pause 3 kv-coordinator
  mkfifo keys
  exec 7<>keys
  in_background sh -c 'exec kv-get --endpoint "$0" --timeout 9s --tsv - <keys' "$endpoint" >values
  echo key >&7
  await 60 test -s values
  kv-cluster kill 1 kv-coordinator
  kv-cluster resume 3 kv-coordinator
  echo key >&7
  await 60 eval '[[ $(grep -c value values) == 2 ]]'
  for _ in {1..12}; do
    assert_equal "$(kv-get --endpoint "$endpoint" key)" value
  done
  # It also leaves a member that freezes while the connection is open.
  kv-cluster resume 2 kv-coordinator
  kv-cluster pause 3 kv-coordinator
  echo key >&7
  await 60 eval '[[ $(grep -c value values) == 3 ]]'
  # A third of these clients meet both coordinators that have no map, and must try the last address.
  kv-cluster resume 3 kv-coordinator
  kv-cluster start 1
  kv-wait --ready --timeout 60s
  for member in 2 3; do
    kv-cluster stop "$member" kv-gossip
    kv-cluster restart "$member" kv-coordinator
  done
  for _ in {1..15}; do
    assert_equal "$(kv-get --endpoint "$endpoint" --r 1 key)" value
  done
}

@test "a member whose name is 127.0.1.1 on its own host is reached at its real address" {
  own_host
  ip address add 10.9.0.1/32 dev lo
  set_hosts '127.0.1.1 host1'
  start_cluster 1 --encrypted --address host1 --partitions 4
  has_logged 1 kv-node 'name_is_loopback.*listens on all interfaces'
  kv-put --endpoint "tcp://10.9.0.1:$(port_of 1 coordinator)" key value
}

@test "a command waits for a slow resolver as long as its timeout says, and no longer" {
  own_host
  start_cluster 1 --encrypted --partitions 4
  kv-put key value
  mkdir slow
  printf '%s\n' '#!/bin/bash' 'read -r -t 3 <> <(:)' 'echo "127.0.0.1 STREAM $2"' >slow/getent
  chmod +x slow/getent
  sed -i "s|^PATH=\"|&$PWD/slow:|" shims/kv-get shims/kv-status
  endpoint=tcp://slow.test:$(port_of 1 coordinator)
  assert_equal "$(kv-get --endpoint "$endpoint" --timeout 60s key)" value
  kv-status --endpoint "$endpoint" --timeout 60s
  # This resolver never replies.
  printf '%s\n' '#!/bin/bash' 'read -r -t 200 <> <(:)' >slow/getent
  assert_exit 3 timeout 100 kv-get --endpoint "$endpoint" --timeout 1s key
  assert_message 'the resolver has not answered in time'
}

@test "a command finds a name with a getent that knows no options, and says so if there is none" {
  start_cluster 1 --encrypted --partitions 4
  kv-put key value
  mkdir musl none
  # shellcheck disable=SC2016 # It is the text of a script.
  printf '%s\n' '#!/bin/sh' '[ "$2" = small.test ] && echo "127.0.0.1 STREAM $2"' >musl/getent
  chmod +x musl/getent
  local get=("$(type -P kv-get)" --endpoint "tcp://small.test:$(port_of 1 coordinator)" key)
  assert_equal "$(PATH=$PWD/musl "${get[@]}")" value
  assert_exit 3 env PATH="$PWD/none" "${get[@]}" --timeout 1s
  assert_message 'getent cannot be run'
}

@test "a daemon whose address is not there yet ends so that its unit starts it again" {
  own_host
  ip address add 10.9.0.1/32 dev lo
  start_cluster 1 --encrypted --address 10.9.0.1 --partitions 4
  kv-put key value
  kv-cluster stop 1
  ip address delete 10.9.0.1/32 dev lo
  for daemon in gossip node coordinator repair; do
    assert_exit 3 "kv-$daemon" --config "$KV_CLUSTER_DIR/member-1/kv.toml"
    assert_message 'no interface of this host has that address'
    assert_exit 1 grep '^RestartPreventExitStatus=.*3' "$project/daemons/systemd/kv-$daemon@.service.in"
  done
  ip address add 10.9.0.1/32 dev lo
  kv-cluster start 1
  kv-wait --ready
  assert_equal "$(kv-get --strict key)" value
}

@test "kv-setup under umask 077 writes settings that the daemons' user can read, and hides the key" {
  own_host
  own_etc
  (umask 077 && kv-setup --member 1 --address 127.0.0.1 --no-start)
  assert_equal "$(nsenter -t "$host" -m stat -c %a /etc/kv /etc/kv/{member-1.toml,kv.toml,cluster.key} | xargs)" \
    '755 644 644 600'
}

@test "kv-rolling-restart restarts the units of this host's members alone" {
  own_host
  own_etc
  start_cluster 3 --partitions 4
  mkdir fake
  cat >fake/systemctl <<'END'
#!/bin/sh
case $1 in
  restart) echo "$2" >>asked ;;
  list-units | show) ;;
  *) [ "$3" = kv-node@2 ] ;;
esac
END
  chmod +x fake/systemctl
  sed -i "s|^PATH=\"|&$PWD/fake:|" shims/kv-rolling-restart
  assert_exit 2 kv-rolling-restart
  grep -q 'no member has units on this host' err
  # Member 3's settings were only copied here.
  nsenter -t "$host" -m sh -c 'mkdir /etc/kv && cp "$0" /etc/kv/member-2.toml && touch /etc/kv/member-3.toml' \
    "$KV_CLUSTER_DIR/member-2/kv.toml"
  assert_exit 2 kv-rolling-restart 2 3
  assert_message 'member 3 has no units on this host'
  assert_exit 0 kv-rolling-restart
  assert_equal "$(<asked)" kv-gossip@2
}

@test "members connect again after another program has had a daemon's port" {
  own_host
  start_cluster 3 --encrypted --partitions 4
  kv-put --w all before 1
  kv-cluster stop 2 kv-node
  # It greets as sshd does, until every daemon that uses the kv-node must have come.
  python3 - "$(port_of 2 node)" <<'END'
import socket, sys
listener, held = socket.create_server(("127.0.0.1", int(sys.argv[1]))), []
listener.settimeout(60)
while len(held) < 30:
    held.append(listener.accept()[0])
    held[-1].send(b"SSH-2.0-other\r\n")
END
  kv-cluster start 2
  kv-wait --ready --timeout 30s
  for member in 1 2 3; do
    await 30 kv-put --endpoint "$(endpoint_of "$member" coordinator)" --w all --strict after 1
  done
}

# bats test_tags=faults
@test "an idle connection to a host that has vanished is closed, at both its ends" {
  own_host
  start_cluster 2 --netns --partitions 4
  kv-put --w all key value
  namespace=$(ip -br link show type bridge | cut -d ' ' -f 1)-1
  other=$(endpoint_of 2 node | sed 's|tcp://||; s/:.*//')
  connections() { ip netns exec "$namespace" ss -Htn state established dst "$other" | wc -l; }
  all_are_connected() { (($(connections) >= 4)); }
  await 60 all_are_connected
  kv-cluster cut 1 2
  none_is_left() { [[ $(connections) == 0 ]]; }
  await 120 none_is_left
  kv-cluster heal
  await 30 kv-put --w all --strict key again
}
