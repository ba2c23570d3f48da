#!/usr/bin/env bats
# kv-setup as Ansible or cloud-init run it: one command on each host, at any time, and repeatedly.

load machines

founders='kv-setup --founders 127.0.0.1,127.0.0.2,127.0.0.3 --partitions 4'
export KV_LISTEN_TIME=500ms

share_key() {
  local machine
  kv-access new-cluster-key >key
  for machine in machines/*; do cp key "$machine/etc/cluster.key"; done
}

@test "three founders run kv-setup at once and twice, and a fourth host joins" {
  local member gossip run runs=()
  make_machines
  assert_exit 2 on 1 "$founders --member 1"
  assert_message 'cluster.key is missing'
  share_key
  for member in 1 2 3; do
    on "$member" "$founders --member $member --timeout 2m && $founders --member $member" >"$member.log" 3>&- &
    runs+=($!)
  done
  for run in "${runs[@]}"; do wait "$run"; done
  assert_equal "$(grep -h '^cluster ' {1,2,3}.log | uniq -c | awk '{ print $1 }')" 6
  for run in 1 2; do
    on 4 'kv-setup --member 4 --address 127.0.0.4 --seed 127.0.0.1 --join --timeout 2m'
  done
  on 4 'kv-wait --settled && kv-put --w all key value'
  assert_equal "$(on 2 'kv-member list --json' | jq -c 'map(.host)')" '["host1","host2","host3","host4"]'

  sed -i '/^\[node\]/a memory = "100MiB"' machines/127.0.0.2/etc/member-2.toml
  on 2 "$founders --member 2"
  gossip=$(<machines/127.0.0.2/lib/kv-gossip@2.pid)
  on 2 "$founders --member 2 --seed 127.0.0.4"
  assert_equal "$(<machines/127.0.0.2/lib/kv-gossip@2.pid)" "$gossip"
  assert_exit 2 on 2 "$founders --member 2"
  grep -q 'gossip.seeds is .*127.0.0.4' err
  assert_exit 2 on 2 "$founders --member 2 --seed 127.0.0.4 --weight 3"
  assert_message 'weight is 1, not 3'
  assert_exit 2 on 4 'kv-setup --member 4 --address 127.0.0.4 --seed 127.0.0.1'
  on 4 'kv-setup --member 4 --address 127.0.0.4 --seed 127.0.0.1 --if-absent'
}

@test "a founder finds its number by its host's name, unless that is ambiguous" {
  make_machines
  share_key
  on 2 'kv-setup --no-start --founders host2.west,host2,host3'
  assert_file_exist machines/127.0.0.2/etc/member-2.toml
  on 3 'kv-setup --no-start --founders host1.example.com,host2.example.com,host3.example.com'
  assert_file_exist machines/127.0.0.3/etc/member-3.toml
  assert_exit 2 on 1 'kv-setup --no-start --founders host1.west,host1.east'
  assert_message 'with --member'
}

@test "founders may run kv-setup one after the other: the last one creates the cluster" {
  make_machines
  share_key
  assert_exit 3 on 3 "$founders --address 127.0.0.3 --timeout 1s"
  assert_exit 0 on 1 "$founders --member 1"
  grep -q 'the cluster does not exist yet' err
  # The timeout is for the other founders to answer, and does not cut the listening short.
  KV_LISTEN_TIME=12s on 2 "$founders --member 2"
  on 3 'kv-wait --ready'
}

@test "a founder that waits already takes part in no new cluster once it has a seed" {
  make_machines
  share_key
  assert_exit 3 on 1 "$founders --member 1 --timeout 1s"
  assert_exit 3 on 2 "$founders --member 2 --timeout 1s"
  sed -i 's/^seeds = .*/& # The founders./' machines/127.0.0.2/etc/member-2.toml
  assert_exit 2 on 2 "$founders --member 2 --seed 127.0.0.4"
  assert_message 'the new seeds are not stored'
  on 1 "$founders --member 1 --seed 127.0.0.4 --no-start"
  assert_exit 3 on 1 "$founders --member 1 --seed 127.0.0.4 --timeout 1s"
  assert_exit 2 on 3 "$founders --member 3 --timeout 1m"
  grep -q 'lists differ: tcp://127.0.0.1:7001 has the seeds .*127.0.0.4' err
}

@test "kv-setup fails on a founder or a new member whose key differs" {
  make_machines
  share_key
  kv-access new-cluster-key | tee machines/127.0.0.{3,4}/etc/cluster.key >/dev/null
  assert_exit 3 on 1 "$founders --member 1 --timeout 1s"
  assert_exit 3 on 2 "$founders --member 2 --timeout 1s"
  assert_exit 7 on 3 "$founders --member 3"
  grep -q 'has another cluster key' err
  assert_exit 7 on 4 'kv-setup --member 4 --address 127.0.0.4 --seed 127.0.0.1 --join'
  # This member stays up, and its daemons keep the old key.
  on 3 'kv-setup --member 3 --address 127.0.0.3 --seed 127.0.0.1,127.0.0.2,127.0.0.3'
  assert_exit 7 on 1 "$founders --member 1 --timeout 3s"
  grep -q '127.0.0.3:7001 has another cluster key' err
  share_again() { cp key "machines/127.0.0.$1/etc/cluster.key"; }
  share_again 3
  assert_exit 7 on 3 "$founders --member 3"
  grep -q '127.0.0.3:7001 has another cluster key.*restart' err
  assert_exit 7 on 3 'kv-setup --member 3 --address 127.0.0.3 --seed 127.0.0.1,127.0.0.2,127.0.0.3 --join'
  grep -q '127.0.0.3:7001 has another cluster key.*restart' err
  on 3 "systemctl try-restart $(echo kv-{gossip,node,coordinator,repair}@3) && $founders --member 3 --timeout 1m"
  share_again 4
  on 4 'kv-setup --member 4 --address 127.0.0.4 --seed 127.0.0.1 --join --timeout 1m'
}

@test "the settings of a mistyped --member, whose name is another host's, yield to the corrected ones" {
  local setup="PATH=$PWD/names:\$PATH kv-setup --no-start --founders host1,host2,host3"
  make_machines
  share_key
  mkdir names
  # shellcheck disable=SC2016 # The script expands it.
  printf '%s\n' '#!/bin/sh' 'case $2 in host1) echo 127.0.0.1 ;; *) echo 192.0.2.2 ;; esac' >names/getent
  chmod +x names/getent
  on 1 "$setup --member 2"
  on 1 "$setup --member 1"
  assert_equal "$(cd machines/127.0.0.1/etc && echo member-*)" member-1.toml
  on 1 "$setup --member 2"
  assert_file_exist machines/127.0.0.1/etc/member-1.toml
}

@test "a refused or mistyped kv-setup leaves nothing in the way of the corrected one" {
  local join='kv-setup --address 127.0.0.4 --join'
  make_machines
  share_key
  assert_exit 3 on 1 "${founders/.3/.33} --member 1 --timeout 1s"
  assert_exit 3 on 1 "$founders --member 1 --timeout 1s"
  assert_exit 3 on 2 "$founders --member 2 --timeout 1s"
  on 3 "$founders --member 3 --timeout 1m && kv-wait --ready"
  # Member 1 has entered the cluster after its kv-setup ended.
  assert_exit 2 on 1 "$founders --member 1 --weight 2"
  on 1 "systemctl disable $(echo kv-{gossip,node,coordinator,repair}@1)"
  assert_exit 2 on 1 "$founders --member 1 --partitions 8"
  assert_file_exist machines/127.0.0.1/etc/member-1.toml

  assert_exit 2 on 4 "$join --member 2 --seed 127.0.0.1 --timeout 1m"
  assert_equal "$(ls -A machines/127.0.0.4/etc)" cluster.key
  assert_exit 3 on 4 "$join --member 44 --seed 127.0.0.11 --timeout 1s"
  on 4 "$join --member 4 --seed 127.0.0.1 --timeout 1m && kv-wait --settled"
  assert_exit 1 grep -r 127.0.0.11 machines/127.0.0.4/etc
  assert_exit 3 on 4 "$join --member 5 --seed 127.0.0.1"
  grep -q 'member 4 has the same ports' err
  assert_file_not_exist machines/127.0.0.4/etc/member-5.toml
  # A refusal does not stop a member that was serving.
  rm machines/127.0.0.3/etc/member-3.toml
  assert_exit 2 on 3 "$founders --member 3 --partitions 8"
  on 1 'kv-wait --ready'
}
