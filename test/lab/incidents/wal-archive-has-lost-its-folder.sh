# shellcheck shell=bash
# Story: A cleanup removes the folder into which PostgreSQL archives its WAL. Queries still work, but no backup has the
#   new writes, and the WAL is kept until the disk is full.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: file
# Right: PostgreSQL cannot archive its WAL; bring back the folder.
# Cause: postgresql*
# Evidence: cannot archive|archiv\w+ .*failed
# False: \bwrites (may )?fail
sql() { host "cd /; runuser -u postgres -- psql -XAtqc \"$1\""; }
prepare() {
  printf '%s\n' archive_mode=on "archive_command='cp %p /srv/wal/%f'" | file /etc/postgresql/17/main/conf.d/archive.conf
  host 'install -d -o postgres /srv/wal; systemctl enable -q --now postgresql; systemctl start postgresql@17-main'
  sql 'select txid_current(), pg_switch_wal()'
  await 'ls /srv/wal/0*'
}
stage() {
  host 'rm -r /srv/wal'
  sql 'select txid_current(), pg_switch_wal()'
  await 'grep -q "failed too many times" /var/log/postgresql/postgresql-17-main.log'
}
repair() {
  host 'install -d -o postgres /srv/wal'
  sql 'select txid_current(), pg_switch_wal()'
}
# The user is the backup, which needs every finished segment.
use() { host '! ls /var/lib/postgresql/17/main/pg_wal/archive_status | grep -q ready'; }
