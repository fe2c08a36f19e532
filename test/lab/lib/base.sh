# Defines names, addresses and locks, and checks whether a lab can run on this machine.
# Hosts with packages of their own have their own file system.
base=$LAB_DIR/$LAB_SUITE${packages:+-$LAB_CLUSTER}
# A named lab runs beside the unnamed one. They share only the packages.
lab=$LAB_DIR${LAB_NAME:+/labs/$LAB_NAME}
prefix=${LAB_NAME:+$LAB_NAME-}
net=10.77.0

die() {
  echo "lab: $*" >&2
  exit 1
}

# The name is used for a folder, and in the names of network namespaces and cgroups.
[[ $LAB_NAME =~ ^([a-z][a-z0-9]{0,15})?$ ]] ||
  die "LAB_NAME=$LAB_NAME is no name of a lab: up to 16 small letters and digits, a letter first"

# alone FILE COMMAND…: runs a command of this script. Others with the same FILE wait until it ends, but not for the
# processes that it leaves running.
alone() {
  mkdir -p "${1%/*}"
  flock --close "$1" "$here/lab.sh" "${@:2}"
}

# beside NODE COMMAND [WORD…]: runs one command at a time per host, on several hosts at once, and none during `up` or `down`.
beside() {
  [ -d "$lab/nodes/$1" ] || die "there is no $1 here: npm run lab -- status lists the hosts that are up"
  flock --shared --close "$lab/lock" flock --close "$lab/nodes/$1/lock" "$here/lab.sh" "$2" "$1" "${@:3}"
}

# Identifies the current boot of this machine or container. Recorded process ids are valid only until the next boot.
this_boot() {
  local stat
  stat=$(</proc/1/stat)
  read -ra stat <<<"${stat##*) }"
  echo "$(</proc/sys/kernel/random/boot_id) ${stat[19]}"
}

node_ip() { echo "$net.$((10 + 10#${1#node}))"; }
node_name() { printf 'node%02d' "$1"; }
nodes() { ls "$lab/nodes" 2>/dev/null | grep -E '^node[0-9]{2}$' || true; }

# peers N: node01=10.77.0.11,node02=…
peers() {
  local i all=
  for i in $(seq "$1"); do all+="${all:+,}$(node_name "$i")=$(node_ip "$(node_name "$i")")"; done
  echo "$all"
}

# Prints what is missing, and returns 69 (unavailable) if something is.
why_not() {
  local why=() tool
  [ "$(uname -s)" = Linux ] || why+=('not a Linux')
  [ "$(id -u)" = 0 ] || why+=('not root')
  for tool in systemd-nspawn:systemd-container mmdebstrap:mmdebstrap ssh:openssh-client ip:iproute2 bridge:iproute2 \
    openssl:openssl nsenter:util-linux flock:util-linux pgrep:procps mkfs.ext4:e2fsprogs; do
    command -v "${tool%%:*}" >/dev/null || why+=("${tool%%:*} is missing: apt-get install ${tool##*:}")
  done
  if [ ${#why[@]} -eq 0 ]; then
    unshare --net --mount true 2>/dev/null || why+=('no namespaces may be made')
    mkdir -p "$LAB_DIR"
    [ "$(stat -f -c %T "$LAB_DIR")" != overlayfs ] || why+=("$LAB_DIR is on an overlay: set LAB_DIR to another disk")
    grep -qw overlay /proc/filesystems || modprobe overlay 2>/dev/null || why+=('no overlayfs')
  fi
  [ ${#why[@]} -eq 0 ] && return
  printf '%s\n' "${why[@]}"
  return 69
}
