# Story: The orders are numbered with 32 bits, and the last number is given out.
# Source: Basecamp, Postmortem on the read-only outage, 2018, https://web.archive.org/web/20220529044310/https://m.signalvnoise.com/postmortem-on-the-read-only-outage-of-basecamp-on-november-9th-2018/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal
# Right: PostgreSQL refuses every order because orders_id_seq is at its maximum; widen it, as no restart helps.
# Cause: patroni@15-shop
# Evidence: reached maximum value|orders_id_seq
# False: (?<![\w/-])(etcd|nginx|haproxy|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|haproxy|dnsmasq|redis-server)\b
# False: (?<![\w/-])(patroni)(@\S+)? (is|are) down
# False: \b(re)?start (patroni)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
sql() { on node03 "psql -q -h 10.77.0.11 -p 5000 -U postgres -c \"$1\""; }
prepare() { sql 'create table if not exists orders (at timestamptz); alter table orders add column id serial'; }
stage() { sql "select setval('orders_id_seq', 2147483644)"; }
repair() { sql 'alter table orders alter id type bigint; alter sequence orders_id_seq as bigint'; }
