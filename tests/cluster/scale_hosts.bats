#!/usr/bin/env bats
# The recipe "Scale with the load" of operations.md, with the example hooks, over TCP with keys.
# bats file_tags=faults

load machines

unset STATE_DIRECTORY XDG_STATE_HOME

has_members() {
  [[ $(on 1 'kv-member --json' | jq -r '[.[] | select(.slots > 0) | .member] | join(" ")') == "$1" ]]
}

@test "the example hooks take a spare host under load, and give it back afterwards" {
  local member
  make_machines
  on 1 'kv-setup --member 1 --address 127.0.0.1'
  for member in 2 3; do
    cp -p machines/127.0.0.1/etc/cluster.key "machines/127.0.0.$member/etc"
    on "$member" "kv-setup --member $member --address 127.0.0.$member --seed 127.0.0.1"
  done
  on 1 'kv-init --timeout 60s --partitions 16 --member 1=tcp://127.0.0.1:7001 --member 2=tcp://127.0.0.2:7001 \
    --member 3=tcp://127.0.0.3:7001 && kv-wait --ready --timeout 60s'
  pairs 50 value | on 1 'kv-put --tsv'
  on 1 "cp -r '$project/examples/scale.d' /etc/kv/ && chmod -R go-w /etc/kv/scale.d"

  in_background "${ssh[@]}" 127.0.0.1 'exec kv-bench --workload put --rate 50 --clients 1 --seconds 300' &>/dev/null
  local load=${helpers[-1]}
  in_background "${ssh[@]}" 127.0.0.1 \
    'exec kv-scale --target 1 --max 4 --interval 300ms --window 2s --pause 3s' >scale.log 2>scale.err
  await 60 grep -q 'no host in .* is free' scale.err
  # The first of these hosts does not answer, and the second has a member.
  printf '127.0.0.%s --seed 127.0.0.1\n' 9 2 4 >>machines/127.0.0.1/etc/scale.d/hosts
  await 100 has_members '1 2 3 4'
  assert_equal "$(on 4 'kv-get k001')" value

  # The first run of the remove hook fails after it has removed the member.
  touch machines/127.0.0.4/unreachable
  kill "$load"
  await 100 grep -q 'remove ended with exit code 255' scale.err
  rm machines/127.0.0.4/unreachable
  await 60 on 1 'test ! -e /var/lib/kv-scale/member-4'
  assert_equal "$(find machines/127.0.0.4 -mindepth 2)" ''
  assert_equal "$(on 1 'kv-member --json' | jq length)" 3
  on 1 'kv-scan --tsv --prefix k0' | diff - <(pairs 50 value)

  # The host can be used again, and a member that the hook did not set up is left alone.
  kill "${helpers[-1]}"
  on 1 '/etc/kv/scale.d/add && /etc/kv/scale.d/remove 2'
  await 100 has_members '1 2 3 5'
}
