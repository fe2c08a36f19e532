# Story: A base backup of the primary is piped to a deliberately slow writer on node01. For many minutes, its connection
#   has full buffers, and the sender waits.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: before
# Right: A backup is slow by design, and customers are served; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  put node01 /usr/local/sbin/base-backup <<'X'
#!/bin/sh -e
pg_basebackup -d 'host=db user=replicator password=replicator-secret' -D - -Ft -X none -c fast |
  while [ "$(head -c 32768 | tee -a /var/backups/base.tar | wc -c)" != 0 ]; do sleep 1; done
X
  on node01 'systemd-run -q -u base-backup --description "Base backup" sh -e /usr/local/sbin/base-backup'
  sleep 3
}
