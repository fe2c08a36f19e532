# The services of PlasmaCloud, simulated on all hosts. They need no packages of their own.
packages=

services_of() {
  local units=("$here"/plasmacloud/units/*.service)
  printf '%s\n' "${units[@]##*/}"
}

build_cluster() {
  mkdir -p "$1/var/lib/lab/ctl"
  install -m 755 -t "$1/opt/lab" "$here/plasmacloud/service.py"
  install -m 644 -t "$1/etc/systemd/system" "$here"/plasmacloud/units/*.service
}

seed_cluster() { printf 'LAB_NODE=%s\nLAB_SCALE=%s\nLAB_PEERS=%s\n' "$1" "$LAB_SCALE" "$3" >"$2/etc/lab/env"; }

is_whole() { :; }

# A request to create a VM needs each service of its path, on any node.
use_cluster() {
  within jump chroot "$base" python3 - "$(<"$lab/pki/ca.crt")" $(for node in $(nodes); do node_ip "$node"; done) \
    <"$here/plasmacloud/user.py"
}
