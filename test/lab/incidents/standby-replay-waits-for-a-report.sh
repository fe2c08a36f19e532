# shellcheck shell=bash
# Story: A standby for reports never cancels a query. A forgotten one reads a table that the primary has changed since,
#   so the replay waits for it, and the standby answers from old data.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: file
# Right: The replay on the standby waits for a query; end that query.
# Cause: postgresql*
# Evidence: replay .*waits for a query
# False: \bwrites (may )?fail
sql() { host "cd /; runuser -u postgres -- psql -p $1 -XAtqc \"$2\""; }
prepare() {
  host 'cd /; systemctl enable -q --now postgresql; systemctl start postgresql@17-main
    pg_createcluster -p 5433 17 reports >/dev/null; rm -r /var/lib/postgresql/17/reports
    runuser -u postgres -- pg_basebackup -D /var/lib/postgresql/17/reports -R -c fast --no-sync
    echo max_standby_streaming_delay = -1 >/etc/postgresql/17/reports/conf.d/reports.conf
    systemctl daemon-reload; systemctl start postgresql@17-reports'
  sql 5432 'create table orders (id bigint); create table prices (id bigint)'
}
stage() {
  host "cd /; setsid -f runuser -u postgres -- psql -p 5433 -Xc 'select pg_sleep(3600), count(*) from prices' >/dev/null 2>&1"
  await "pgrep -f '[p]ostgres: 17/reports: .* SELECT'"
  sql 5432 'truncate prices'
  # With the default settings, PostgreSQL would end the wait within 30 s, so only a longer one is a fault.
  await "cd /; runuser -u postgres -- psql -p 5433 -XAtc \"select 1 from pg_stat_activity
    where wait_event = 'PgSleep' and now() - query_start > '30 s'\" | grep -q 1"
}
repair() { sql 5433 "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'"; }
# An order is placed, and a report should have it.
use() {
  local id=$RANDOM$RANDOM
  sql 5432 "insert into orders values ($id)"
  sleep 0.5
  sql 5433 "select id from orders where id = $id" | grep -q .
}
