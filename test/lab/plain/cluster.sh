# One host with one web service, and beside Debian's tools those that other systems have in their place: sudo-rs,
# uutils, busybox and login shells that are no POSIX shells. A story puts them to use.
packages=sudo-rs,rust-coreutils,rust-findutils,busybox,elvish,fish,tcsh,acl
hosts=1

[ "$LAB_SUITE" != bookworm ] || {
  echo 'lab: Debian 12 has no sudo-rs: use LAB_SUITE=trixie or sid' >&2
  exit 64
}

services_of() { echo api; }

build_cluster() {
  printf '%s\n' '[Service]' 'ExecStart=/usr/bin/python3 -u -m http.server -d /srv 8080' \
    '[Install]' WantedBy=multi-user.target >"$1/etc/systemd/system/api.service"
}

seed_cluster() { :; }

use_cluster() { within jump bash -c ': <>"/dev/tcp/$0/8080"' "$(node_ip node01)"; }

is_whole() { use_cluster 2>/dev/null; }
