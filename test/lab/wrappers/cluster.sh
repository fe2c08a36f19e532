# One host with programs whose exit code says little, because a wrapper or a signal stands between systemd and their
# work: HAProxy, nginx, Apache, Caddy, cloud-init, Docker, podman, supervisord, PostgreSQL and Pgpool-II. All are
# disabled, and each story starts those that it needs.
packages=haproxy,nginx,apache2,cloud-init,docker.io,docker-cli,podman,crun,supervisor,postgresql,pgpool2,caddy,busybox-static,curl
hosts=1
# Docker and podman run containers within the host, which is a container itself.
capabilities=all
export SYSTEMD_SECCOMP=0

[ "$LAB_SUITE" != bookworm ] || {
  echo 'lab: the cloud-init of Debian 12 has no cloud-init-main.service: use LAB_SUITE=trixie' >&2
  exit 64
}

services_of() { echo ssh; }

build_cluster() {
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q haproxy nginx apache2 docker.service docker.socket containerd \
    supervisor postgresql pgpool2 caddy podman.service podman.socket podman-auto-update.service \
    podman-auto-update.timer podman-restart podman-clean-transient 2>/dev/null
  touch "$1/etc/cloud/cloud-init.disabled"
  mkdir -p "$1/etc/docker"
  echo '{"storage-driver": "vfs", "ip-forward": false, "iptables": false, "ip-masq": false}' >"$1/etc/docker/daemon.json"
  printf '%s\n' '[storage]' 'driver="vfs"' 'runroot="/run/containers/storage"' 'graphroot="/var/lib/containers/storage"' \
    >"$1/etc/containers/storage.conf"
  printf '%s\n' '[containers]' pids_limit=0 keyring=false 'default_sysctls=[]' 'default_ulimits=[]' \
    >"$1/etc/containers/containers.conf"
}

seed_cluster() { :; }

use_cluster() { :; }

is_whole() { :; }
