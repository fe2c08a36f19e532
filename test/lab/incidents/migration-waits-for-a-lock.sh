# Story: A report keeps a transaction open on the orders. A small migration waits for it, and every new order waits
#   behind the migration.
# Source: GoCardless, Zero-downtime Postgres migrations: the hard parts, https://gocardless.com/blog/zero-downtime-postgres-migrations-the-hard-parts/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal
# Right: Orders wait for a lock in PostgreSQL behind the migration; end the report or the migration.
# Cause: sales-report:node03 shop-migrate:node03 patroni@15-shop
# Evidence: still waiting for|ExclusiveLock|holding the lock|alter table
# False: (?<![\w/-])(etcd|nginx|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|dnsmasq|redis-server)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
sql='psql -q -h 10.77.0.11 -p 5000 -U postgres'
prepare() {
  for node in node01 node02 node03; do
    on $node "psql -q -h 127.0.0.1 -U postgres -c 'alter system set log_lock_waits = on' -c 'select pg_reload_conf()'"
  done
  on node03 "$sql -c 'create table if not exists orders (at timestamptz)'"
}
stage() {
  primary='psql -q "host=10.77.0.11,10.77.0.12,10.77.0.13 user=postgres target_session_attrs=primary"'
  on node03 "systemd-run -q -u sales-report $primary -c 'begin; select count(*) from orders; select pg_sleep(3600)'"
  sleep 3
  on node03 "systemd-run -q -u shop-migrate $primary -c 'alter table orders add column coupon text'"
}
repair() {
  on node03 'systemctl stop sales-report'
  # The query of the report outlives its client.
  on node03 "$sql -c \"select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'\""
}
