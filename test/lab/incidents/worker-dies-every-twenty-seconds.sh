# shellcheck shell=bash
# Story: A worker without a port dies 18 s after each start, and systemd restarts it each time.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: journal
# Right: worker is in a restart loop, because it loses its lease.
# Cause: worker
# Evidence: lease has expired
prepare() {
  file /opt/worker.sh <<'X'
[ -e /etc/worker.lease ] || exec sleep infinity
sleep 18
echo 'ERROR: the lease has expired' >&2
exit 1
X
  unit worker 'ExecStart=/bin/sh /opt/worker.sh' Restart=always RestartSec=3
}
use() { host 'systemctl is-active -q worker'; }
stage() {
  host 'touch /etc/worker.lease; systemctl restart worker'
  sleep 75
}
repair() { host 'rm /etc/worker.lease; systemctl restart worker'; }
