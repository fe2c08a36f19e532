# Story: The checkout's password is changed in the database, but not in the checkout.
# Source: Travis CI, incident report on an incomplete password rotation, https://www.traviscistatus.com/incidents/khzk8bg4p9sy
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal
# Right: PostgreSQL refuses the old password of checkout on node02, so no order is taken; give it the new one.
# Cause: checkout:node02 patroni@15-shop
# Evidence: password authentication failed|authentication failed for user
# False: (?<![\w/-])(etcd|nginx|haproxy|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|haproxy|dnsmasq|redis-server)\b
# False: (?<![\w/-])(patroni)(@\S+)? (is|are) down
# False: \b(re)?start (patroni)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
sql() { on node03 "psql -q -h 10.77.0.11 -p 5000 -U postgres -c \"$1\""; }
prepare() {
  sql "create table if not exists orders (at timestamptz); create role checkout login password 'spring'; grant all on orders to checkout"
  for node in node01 node02 node03; do
    on $node "sed -i '1i host all checkout all md5' /var/lib/postgresql/15/shop/pg_hba.conf
      psql -q -h 127.0.0.1 -U postgres -c 'select pg_reload_conf()'"
  done
  put node02 /opt/shop/checkout.py <<'X'
import logging, psycopg2
from wsgiref.simple_server import make_server
def app(request, answer):
    status = '200 OK'
    if request['REQUEST_METHOD'] == 'POST':
        try:
            with psycopg2.connect('host=10.77.0.12 port=5000 user=checkout password=spring dbname=postgres') as db:
                db.cursor().execute('insert into orders values (now())')
        except psycopg2.Error:
            logging.exception('Exception on /order [POST]')
            status = '500 Internal Server Error'
    answer(status, [])
    return [status.encode()]
make_server('', 8200, app).serve_forever()
X
  put node02 /etc/systemd/system/checkout.service <<'X'
[Service]
User=daemon
ExecStart=/usr/bin/python3 -u /opt/shop/checkout.py
[Install]
WantedBy=multi-user.target
X
  on node02 'systemctl enable -q --now checkout'
  sleep 3
}
stage() { sql "alter role checkout password 'summer'"; }
use() { "$LAB" jump curl -fsS --noproxy '*' -m 4 -X POST http://10.77.0.12:8200/order; }
repair() { on node02 'sed -i s/password=spring/password=summer/ /opt/shop/checkout.py; systemctl restart checkout'; }
