# shellcheck shell=bash
# Story: The FUSE program behind a mount is killed. The web server that serves its files keeps running.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: nothing
# Right: Each access to /mnt/media fails, because the program of that mount has ended.
# Cause: :node01
# Evidence: /mnt/media.*not connected
mount_share() {
  host 'systemd-run -q --collect --unit share bindfs -f -o subtype=sshfs /srv/store /mnt/media'
  await '[ -e /mnt/media/index.html ]'
}
prepare() {
  host '[ -c /dev/fuse ] || mknod -m 666 /dev/fuse c 10 229; mkdir -p /srv/store /mnt/media; echo hello >/srv/store/index.html'
  mount_share
  unit gallery "ExecStart=$SERVE"
}
use() { host 'cat /mnt/media/index.html'; }
stage() { host 'systemctl kill -s KILL share'; }
repair() {
  host 'umount -l /mnt/media'
  mount_share
}
