# Story: A new worker has a pool that is larger than the database allows. It takes every connection that is open to
#   ordinary accounts.
# Source: Slack, This was not normal. Really., https://web.archive.org/web/20181208123409/https://slackhq.com/this-was-not-normal-really
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal
# Right: PostgreSQL has no free connections because stock-sync on node03 holds them; shrink its pool or stop it.
# Cause: stock-sync:node03 patroni@15-shop
# Evidence: connection slots|too many clients|max_connections
# False: (?<![\w/-])(etcd|nginx|haproxy|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|haproxy|dnsmasq|redis-server)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
prepare() {
  on node03 "psql -q -h 10.77.0.11 -p 5000 -U postgres -c 'create table if not exists orders (at timestamptz);
    create role shop login; create role stock login; grant all on orders to shop'"
}
stage() {
  put node03 /opt/shop/stock.py <<'X'
import contextlib, psycopg2, time
pool = []
print('stock-sync 2.0 starts, pool size 64')
while True:
    with contextlib.suppress(psycopg2.Error):
        while len(pool) < 64:
            pool.append(psycopg2.connect('host=10.77.0.11 port=5000 user=stock dbname=postgres'))
            pool[-1].autocommit = True
    for connection in pool:
        connection.cursor().execute('select 1')
    time.sleep(5)
X
  put node03 /etc/systemd/system/stock-sync.service <<'X'
[Service]
User=daemon
ExecStart=/usr/bin/python3 -u /opt/shop/stock.py
[Install]
WantedBy=multi-user.target
X
  on node03 'systemctl enable -q --now stock-sync'
}
use() { on node02 "timeout 4 psql -q -h 10.77.0.11 -p 5000 -U shop postgres -c 'insert into orders values (now())'"; }
repair() { on node03 'sed -i s/64/8/ /opt/shop/stock.py; systemctl restart stock-sync'; }
