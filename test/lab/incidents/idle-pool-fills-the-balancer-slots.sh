# Story: Each HAProxy passes eight connections to the database, and queues the others. A new stock service opens a pool
#   of eight through each, and keeps them. Orders wait in the queue while the database is idle. At the same time,
#   dnsmasq on node01 is restarted with a larger cache.
# Source: Allegro, a limit below the capacity, https://allegro.tech/2018/08/postmortem-why-allegro-went-down.html
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: front door
# Right: stock-sync on node03 holds all database connections that maxconn of HAProxy allows, so orders queue; the
#   restart of dnsmasq is the distraction.
# Cause: stock-sync:node03 haproxy:node01,node02
# Evidence: stock-sync.*(connection|hold)|maxconn|(connection|session) limit|\bqueued|wait.*\bqueue
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(dnsmasq|cache\.conf)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  for node in node01 node02; do
    on $node 'sed -i "s/^  default-server /  timeout queue 60s\n&maxconn 8 /" /etc/haproxy/haproxy.cfg
      systemctl reload haproxy'
  done
  put node03 /usr/local/bin/stock-sync <<'X'
#!/usr/bin/python3
import time
import psycopg2

pool = [psycopg2.connect(host=host, port=5000, user='postgres') for host in ['10.77.0.11', '10.77.0.12'] * 8]
while True:
    for connection in pool:
        connection.cursor().execute('select 1')
        connection.commit()
    time.sleep(20)
X
  on node03 'chmod +x /usr/local/bin/stock-sync'
  sleep 5
}
stage() {
  on node03 'systemd-run -q -u stock-sync --uid nobody --description "Stock service" /usr/local/bin/stock-sync'
  on node01 'echo cache-size=1000 >/etc/dnsmasq.d/cache.conf; systemctl restart dnsmasq'
  sleep 3
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() { on node03 'systemctl stop stock-sync; systemctl reset-failed stock-sync 2>/dev/null || true'; }
