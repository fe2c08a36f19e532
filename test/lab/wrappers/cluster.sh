# One ordinary host. Its programs are those whose exit code says little, because a wrapper or a signal stands between
# systemd and their work: HAProxy, nginx, Apache, Caddy, cloud-init, Docker with Compose, podman, supervisord,
# PostgreSQL and Pgpool-II. It also has Python, Node.js, Java and the Monitoring Plugins. Only cron and an idle service
# run at first, and each story or script starts what it needs.
# Both accounts may read the logs. Only viewer is in the group docker, and only ops may use sudo.
packages=haproxy,nginx,apache2,cloud-init,docker.io,docker-cli,docker-compose,iptables,nftables,podman,crun,netavark,passt,uidmap,libpam-systemd,dbus-user-session,cron,supervisor,postgresql,pgpool2,caddy,busybox-static,curl,gunicorn,python3-flask,python3-psycopg2,nodejs,default-jre-headless,monitoring-plugins-basic,fuse3,bindfs,dnsmasq-base
hosts=1
# Docker and podman run containers within the host, which is a container itself.
capabilities=all
export SYSTEMD_SECCOMP=0 SYSTEMD_NSPAWN_API_VFS_WRITABLE=network

[ "$LAB_SUITE" != bookworm ] || {
  echo 'lab: the cloud-init of Debian 12 has no cloud-init-main.service: use LAB_SUITE=trixie' >&2
  exit 64
}

services_of() { printf '%s\n' ssh idle; }

build_cluster() {
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q haproxy nginx apache2 docker.service docker.socket containerd \
    supervisor postgresql pgpool2 caddy podman.service podman.socket podman-auto-update.service \
    podman-auto-update.timer podman-restart podman-clean-transient 2>/dev/null
  touch "$1/etc/cloud/cloud-init.disabled"
  chroot "$1" sh -c 'usermod -aG adm ops; usermod -aG adm,systemd-journal,docker viewer; useradd -m deploy
    cat /home/ops/.ssh/authorized_keys >>/home/viewer/.ssh/authorized_keys'
  printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' '[Install]' WantedBy=multi-user.target \
    >"$1/etc/systemd/system/idle.service"
  chroot "$1" systemctl enable -q idle
  configure_container_engines "$1"
  build_image "$1"
}

configure_container_engines() {
  mkdir -p "$1/etc/docker"
  echo '{"storage-driver": "vfs"}' >"$1/etc/docker/daemon.json"
  printf '%s\n' '[storage]' 'driver="vfs"' 'runroot="/run/containers/storage"' 'graphroot="/var/lib/containers/storage"' \
    >"$1/etc/containers/storage.conf"
  printf '%s\n' '[containers]' pids_limit=0 keyring=false 'default_sysctls=[]' 'default_ulimits=[]' \
    >"$1/etc/containers/containers.conf"
}

# The image is almost empty. Its containers mount the host's /usr, and so run the real nginx, gunicorn and PostgreSQL.
build_image() {
  chroot "$1" sh -c 'mkdir /opt/image; cd /opt/image
    mkdir -p usr etc data var/lib/nginx var/log/nginx; mkdir -p -m 1777 tmp run run/postgresql
    ln -s usr/bin usr/sbin usr/lib usr/lib64 .; ln -s ../run var
    cp /etc/passwd /etc/group /etc/nsswitch.conf etc; chown postgres data; chmod 700 data
    tar -cf ../image.tar .'
}

seed_cluster() { :; }

use_cluster() { :; }

is_whole() { :; }
