# Builds the network: a bridge in its own namespace (`labsw`), a port per host, and one for `jump`, where the console
# runs.

# within NAMESPACE COMMAND…: runs a command in this lab's network namespace of that name.
within() { ip netns exec "$prefix$1" "${@:2}"; }

# jump COMMAND…: runs a command beside the hosts. There, the hosts have names, and the operator's ssh needs no options.
jump() {
  exec ip netns exec "${prefix}jump" sh -c \
    'mount --bind "$0/hosts" /etc/hosts; mount --bind "$0/ssh_config" /etc/ssh/ssh_config; exec "$@"' "$lab" "$@"
}

# port NAMESPACE ADDRESS: connects a namespace to the bridge. The pair of interfaces is created inside labsw, so that
# this machine never sees one.
port() {
  within labsw ip link add "p-$1" type veth peer name host0 netns "$prefix$1"
  within labsw ip link set "p-$1" master br0 up
  within "$1" ip addr add "$2/24" dev host0
  within "$1" ip link set host0 up
  within "$1" ip link set lo up
}

net_up() {
  ip netns add "${prefix}labsw"
  within labsw ip link set lo up
  within labsw ip link add br0 type bridge forward_delay 0
  within labsw ip link set br0 up
  ip netns add "${prefix}jump"
  port jump "$net.1"
}

net_node() {
  ip netns add "$prefix$1"
  port "$1" "$(node_ip "$1")"
}

net_down() {
  local name pid
  for name in $(nodes); do end_delay "$name" || true; done
  for pid in $(ip netns pids "${prefix}jump" 2>/dev/null); do kill "$pid" 2>/dev/null || true; done
  for name in $(nodes) jump labsw; do ip netns del "$prefix$name" 2>/dev/null || true; done
}

link_state() {
  within labsw bridge -d link show dev "p-$1" 2>/dev/null | sed -n 's/.* state \([a-z]*\).*/\1/p' | head -n 1
}

# The bridge enables a new port up to a second after its link came up, which would undo an earlier cut.
await_carrier() {
  local i
  for i in $(seq 100); do
    ! within labsw ip -o link show "p-$1" | grep -q 'state UP' || return 0
    sleep .1
  done
  die "the link of $1 does not come up"
}

# drop: packets are lost, but the carrier stays. link: the cable is unplugged.
cut_link() {
  case $2 in
    drop) within labsw bridge link set dev "p-$1" state 0 ;;
    link) within labsw ip link set "p-$1" down ;;
    *) die "cut how? drop or link, not $2" ;;
  esac
}

# Cuts a host off from the other hosts. The console still reaches it.
cut_apart() {
  local other
  for other in $(nodes); do
    [ "$other" = "$1" ] || within "$1" ip route replace blackhole "$(node_ip "$other")/32"
  done
}

# filter_ports NODE PORTS all|new: the host itself still reaches them, as behind most firewalls.
filter_ports() {
  local match="meta l4proto { tcp, udp } th dport { $2 }"
  [ "$3" = all ] || match="tcp dport { $2 } tcp flags & (syn | ack) == syn"
  within "$1" nft "table inet lab { chain input { type filter hook input priority 0; iifname host0 $match drop; }; }"
}

heal_link() {
  end_delay "$1"
  ! command -v nft >/dev/null || within "$1" nft flush ruleset
  within "$1" ip route flush type blackhole
  within labsw ip link set "p-$1" up
  within labsw bridge link set dev "p-$1" state 3
}

# slow_link NODE MS: delays every frame to and from the host. This machine's kernel may lack netem, so a program in the
# hosts' own Python forwards the frames between the port and the bridge. The host `jump` borrows that of node01.
slow_link() {
  local home=$lab/nodes/${1/jump/node01}
  end_delay "$1"
  within labsw ip link add "s-$1" type veth peer name "t-$1"
  within labsw ip link set "t-$1" up
  within labsw ip link set "s-$1" master br0 up
  within labsw ip link set "p-$1" nomaster
  setsid ip netns exec "${prefix}labsw" chroot "$home/merged" /usr/bin/python3 /opt/lab/delay.py "p-$1" "t-$1" "$2" \
    </dev/null >>"$lab/log/$1.delay" 2>&1 &
  echo $! >"$home/delay-$1.pid"
}

end_delay() {
  local file=$lab/nodes/${1/jump/node01}/delay-$1.pid
  [ -e "$file" ] || return 0
  kill "$(cat "$file")" 2>/dev/null || true
  rm -f "$file"
  within labsw ip link del "s-$1"
  within labsw ip link set "p-$1" master br0
}
