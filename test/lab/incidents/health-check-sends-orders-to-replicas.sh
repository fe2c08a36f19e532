# Story: A shared template gives the database port of both balancers the health check of a reading pool. Orders now
#   reach only replicas, which refuse to write. At the same time, a dump of the database fails because its file belongs
#   to root.
# Source: npm, wrong backend, https://blog.npmjs.org/post/74949623024/2014-01-28-outage-postmortem.html
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal
# Right: The changed haproxy.cfg on node01 and node02 checks /replica, and so sends writes to read-only replicas; the
#   failed shop-backup is the distraction.
# Cause: haproxy:node01,node02
# Distraction: shop-backup
# Evidence: haproxy\.cfg|read-only transaction
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(shop-backup)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'sed -i "s,GET /primary,GET /replica," /etc/haproxy/haproxy.cfg; systemctl reload haproxy'
  done
  on node03 'install -m 600 /dev/null /var/lib/postgresql/shop.sql; systemctl start shop-backup 2>/dev/null || true'
  sleep 5
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() {
  for node in node01 node02; do
    on $node 'sed -i "s,GET /replica,GET /primary," /etc/haproxy/haproxy.cfg; systemctl reload haproxy'
  done
}
