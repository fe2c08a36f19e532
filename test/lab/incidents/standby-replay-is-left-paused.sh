# shellcheck shell=bash
# Story: The replay on a standby is paused for an export, and is never resumed. The standby still receives all WAL, and
#   answers the reports from old data.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: file
# Right: The replay on the standby is paused, so it is behind; resume it.
# Cause: postgresql*
# Evidence: replica is .*behind|replay .*paused
# False: \bwrites (may )?fail
sql() { host "cd /; runuser -u postgres -- psql -p $1 -XAtqc \"$2\""; }
prepare() {
  host 'cd /; systemctl enable -q --now postgresql; systemctl start postgresql@17-main
    pg_createcluster -p 5433 17 reports >/dev/null; rm -r /var/lib/postgresql/17/reports
    runuser -u postgres -- pg_basebackup -D /var/lib/postgresql/17/reports -R -c fast --no-sync
    systemctl daemon-reload; systemctl start postgresql@17-reports'
  sql 5432 'create table orders (id bigint)'
}
stage() {
  sql 5433 'select pg_wal_replay_pause()'
  for id in $(seq 6); do sql 5432 "insert into orders values ($id); select pg_switch_wal()"; done
}
repair() { sql 5433 'select pg_wal_replay_resume()'; }
# An order is placed, and a report should have it.
use() {
  local id=$RANDOM$RANDOM
  sql 5432 "insert into orders values ($id)"
  sleep 0.5
  sql 5433 "select id from orders where id = $id" | grep -q .
}
