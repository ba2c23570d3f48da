# shellcheck shell=bash
# The network of `kv-cluster up --netns`, for kv-cluster to source: each member has a network
# namespace of its own with one address; a bridge joins them, and has an address for this shell.
#
#   member 1  10.x.y.1 ─┐
#   member 2  10.x.y.2 ─┼─ bridge 10.x.y.254 ─ here
#   member 3  10.x.y.3 ─┘
#
# A link is cut by a neighbour entry with a MAC address that nobody has. That needs no packet filter, and the sender
# gets no error. Random loss needs nftables. All names come from the cluster's directory, so that clusters side by
# side do not meet.
# shellcheck disable=SC2154 # kv-cluster sets $command.

readonly nobodys_station=02:00:00:00:00:01

# Call it before the other functions.
name_network() {
  local sum
  cluster_checksum sum
  network_name=kv$((sum % 1000000))
  network_prefix=10.$((64 + sum / 256 % 64)).$((sum % 256))
}

network_address() {
  printf '%s.%d\n' "$network_prefix" "$1"
}

# A link's name has 15 bytes at most.
network_namespace() {
  printf '%s-%d\n' "$network_name" "$1"
}

in_network_of() {
  local member=$1
  shift
  nsenter --net="/run/netns/$(network_namespace "$member")" "$@"
}

need_network() {
  [[ $(id -u) == 0 ]] || die 2 "--netns needs root, to make network namespaces"
  if ! command -v ip >/dev/null || ! command -v nsenter >/dev/null; then
    die 2 "--netns needs ip and nsenter"
  fi
}

# Joins the members that are not in the network yet.
join_network() {
  local member namespace
  if ! ip link show "$network_name" >/dev/null 2>&1; then
    ip link add "$network_name" type bridge
    ip address add "$(network_address 254)/24" dev "$network_name"
    ip link set "$network_name" up
  fi
  for member in "$@"; do
    namespace=$(network_namespace "$member")
    if [[ -e /run/netns/$namespace ]]; then
      continue
    fi
    ip netns add "$namespace"
    ip link add "$namespace" type veth peer name eth0 netns "$namespace"
    ip link set "$namespace" master "$network_name" up
    ip -n "$namespace" address add "$(network_address "$member")/24" dev eth0
    ip -n "$namespace" link set lo up
    ip -n "$namespace" link set eth0 up
  done
}

leave_network() {
  local member namespace
  for member in "$@"; do
    namespace=$(network_namespace "$member")
    if [[ -e /run/netns/$namespace ]]; then
      ip netns delete "$namespace"
    fi
    # The kernel removes a namespace, and the links in it, some time after its last process.
    ip link delete "$namespace" 2>/dev/null || true
  done
}

# remove_network MEMBER…
remove_network() {
  leave_network "$@"
  ip link delete "$network_name" 2>/dev/null || true
}

# lose_way FROM TO: what FROM sends to TO is lost.
lose_way() {
  ip -n "$(network_namespace "$1")" neighbour replace "$(network_address "$2")" \
    lladdr "$nobodys_station" dev eth0 nud permanent
}

# heal_network MEMBER…
heal_network() {
  local member
  for member in "$@"; do
    ip -n "$(network_namespace "$member")" neighbour flush nud permanent
    lose_by_chance "$member" 0
  done
}

# lose_by_chance MEMBER PERCENT: of what comes to it.
lose_by_chance() {
  if [[ $2 == 0 ]]; then
    if command -v nft >/dev/null; then
      in_network_of "$1" nft delete table inet kv_loss 2>/dev/null || true
    fi
    return
  fi
  in_network_of "$1" nft -f - <<EOF
table inet kv_loss
delete table inet kv_loss
table inet kv_loss {
  chain input {
    type filter hook input priority 0;
    iif "eth0" numgen random mod 100 < $2 drop
  }
}
EOF
}

need_namespaces() {
  need_cluster
  is_in_namespaces || die 2 "$command works only on a cluster that was made with --netns"
}

cut_command() {
  need_namespaces
  [[ $# == 2 || ($# == 3 && $3 == --one-way) ]] || usage_error "cut takes two MEMBERs, and --one-way"
  need_member "$1"
  need_member "$2"
  [[ $1 != "$2" ]] || usage_error "cut takes two different members"
  lose_way "$1" "$2"
  [[ $# == 3 ]] || lose_way "$2" "$1"
}

loss_command() {
  local members member
  need_namespaces
  [[ $# == 1 && $1 =~ ^([0-9]|[1-9][0-9])$ ]] || usage_error "loss takes a PERCENT from 0 to 99"
  command -v nft >/dev/null || die 2 "loss needs nft (package nftables)"
  list_members members
  for member in "${members[@]}"; do
    lose_by_chance "$member" "$1" || die 2 "this kernel's nftables cannot drop packets at random"
  done
}

heal_command() {
  local members
  need_namespaces
  list_members members
  heal_network "${members[@]}"
}
