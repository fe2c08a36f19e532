#!/usr/bin/env bash
# Runs real hosts for the console: systemd and sshd, in network namespaces that are invisible from outside.
# Each folder with a cluster.sh is a cluster that they can form.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
export LAB_DIR=${LAB_DIR:-${XDG_CACHE_HOME:-/var/tmp}/plasmatop-lab}
export LAB_NAME=${LAB_NAME:-}
export LAB_SCALE=${LAB_SCALE:-0.3}
export LAB_SUITE=${LAB_SUITE:-bookworm}
export LAB_CLUSTER=${LAB_CLUSTER:-plasmacloud}

[ -e "$here/$LAB_CLUSTER/cluster.sh" ] || {
  echo "lab: LAB_CLUSTER=$LAB_CLUSTER is no cluster of the lab: write plasmacloud, shop, hpc, mail, archive, site, cloud, storage, openstack, plain, wrappers, fleet or bare" >&2
  exit 64
}
damage_of_cluster() { echo 0; }
start_outside() { :; }
. "$here/$LAB_CLUSTER/cluster.sh"
. "$here/lib/base.sh"
. "$here/lib/build.sh"
. "$here/lib/net.sh"
. "$here/lib/host.sh"
. "$here/lib/kernel.sh"
. "$here/lib/nixos.sh"

usage() {
  cat <<X
usage: npm run lab -- COMMAND
  check                      say why no lab can run here, if so
  fetch                      the packages that hosts are made of, if they are missing; up does so, too
  up [N]                     build what is missing and boot N hosts (3), first boot from nothing
  prepare [N]                like up, but the hosts stay powered off; boot each with: on NODE
  root NODE                  print the folder of the host's file system, which can be changed while it is off
  down                       power everything off and take it away; the packages stay in \$LAB_DIR
  status                     what systemd says of each host, and its link
  settled                    fail unless every host has booted and the cluster is whole
  use                        do once what the cluster's user does, and fail if that does
  damage                     count the lost writes of that user, and the extra copies of what must run once
  ssh NODE [COMMAND…]        as the operator, the way the console goes
  jump COMMAND…              run something beside the hosts
  exec NODE COMMAND…         the back door: root on the host, without its network
  fault NODE KIND UNIT [MSG] fail | unhealthy | hang | crash | deaf | expired; of the next start or answer
  clear NODE [KIND UNIT]     take faults away
  kill NODE UNIT [SIGNAL]    by systemd on the host (KILL)
  cut NODE [drop|link]       packets vanish silently, or the cable is out
  apart NODE                 the other hosts and it do not reach each other; the console reaches all
  slow NODE [MS]             every packet takes so much longer, each way (500); NODE may be jump
  filter NODE PORTS all|new  a firewall drops what comes to these ports (80,443), or only new connections; needs nft
  refuse NODE                sshd and all services are stopped: every connection is refused
  heal NODE                  the link is as it was
  reboot NODE                in order
  off NODE | on NODE         power off in order, and on again
  yank NODE                  power loss; on again with: on NODE
  firstboot NODE [KIND UNIT [MSG]]
                             wiped and booted anew, with this fault from the start
  rekey NODE                 wiped and booted anew with another host key
  nixos NODE                 laid out like NixOS and booted anew; nixos/nixos-rebuild says how to change it
  kernel check               say why no host can have a kernel of its own here, if so
  kernel on|off NODE         one more host, such as node04, on a kernel of its own (user-mode Linux) with kernel/*.service
  trust                      let the console's ssh know the host keys as they are now
LAB_DIR is $LAB_DIR; LAB_SCALE=$LAB_SCALE shortens the start times.
LAB_SUITE=$LAB_SUITE is the release of Debian on the hosts: bookworm (systemd 252), trixie (257) or sid.
LAB_CLUSTER=$LAB_CLUSTER is what runs on them: plasmacloud (simulated); shop, hpc, mail, archive, site, cloud, storage or openstack (Debian's own packages);
plain (one host with sudo-rs, uutils, busybox and other shells); wrappers (one host with HAProxy, nginx, Apache, cloud-init, Docker and podman);
fleet (30 hosts with nginx and memcached, for the benchmark); bare (hosts that get their software from a script in boots/).
With LAB_NAME=NAME a command is for another lab, which stands beside the others and knows nothing of them.
X
}

# After a reboot of this machine, the recorded process ids may belong to other processes.
[ ! -e "$lab/up" ] || [ "$(<"$lab/up")" = "$(this_boot)" ] || rm -f "$lab"/nodes/*/*.pid

command=${1:-help}
[ $# -eq 0 ] || shift
case $command in
  check) why_not ;;
  fetch) fetch ;;
  up) fetch && alone "$lab/lock" _up "${1:-${hosts:-3}}" ;;
  prepare) fetch && alone "$lab/lock" _prepare "${1:-${hosts:-3}}" ;;
  root) root_of "${1:?which host?}" ;;
  down) [ ! -d "$lab" ] || alone "$lab/lock" _down ;;
  status) status ;;
  settled) settled ;;
  use) use_cluster ;;
  damage) damage_of_cluster ;;
  ssh) exec ip netns exec "${prefix}jump" ssh -F "$lab/ssh_config" "$@" ;;
  jump) jump "$@" ;;
  exec) back_door "$@" ;;
  fault) fault "$@" ;;
  clear) clear_faults "$@" ;;
  kill) back_door "$1" systemctl kill -s "${3:-KILL}" "$2" ;;
  cut) cut_link "$1" "${2:-drop}" ;;
  apart) cut_apart "$1" ;;
  slow) slow_link "$1" "${2:-500}" ;;
  filter) filter_ports "$1" "$2" "$3" ;;
  refuse) stop_all "$1" ;;
  heal) heal_link "$1" ;;
  reboot) back_door "$1" systemctl reboot ;;
  off | on | yank | firstboot | rekey | nixos) beside "$1" "_$command" "${@:2}" ;;
  kernel)
    case ${1:-} in
      check) why_no_kernel ;;
      on | off) alone "$lab/lock" "_kernel_$1" "${2:?which host?}" ;;
      *) die 'check, on or off?' ;;
    esac
    ;;
  trust) write_known_hosts ;;
  _kernel_on) kernel_on "$1" ;;
  _kernel_off) kernel_off "$1" ;;
  _fetch) build_packages ;;
  _up) up "$1" ;;
  _prepare) prepare "$1" ;;
  _down) down ;;
  _off)
    power_off "$1"
    cut_link "$1" drop
    ;;
  _on)
    heal_link "$1"
    boot "$1"
    ;;
  _yank)
    cut_link "$1" drop
    pull_plug "$1"
    ;;
  _firstboot)
    power_off "$1"
    wipe "$1"
    mount_node "$1"
    [ $# -eq 1 ] || fault "$@"
    boot "$1"
    ;;
  _rekey)
    power_off "$1"
    wipe "$1"
    new_host_key "$1"
    boot "$1"
    ;;
  _nixos) become_nixos "$1" ;;
  _supervise) supervise "$1" ;;
  help | --help | -h) usage ;;
  *)
    usage >&2
    exit 64
    ;;
esac
