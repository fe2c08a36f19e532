# Story: A playbook that should stop one etcd member for maintenance matches two hosts. Without a quorum, Patroni
#   demotes the primary, and no order is taken. At the same time, the cart store is restarted with a new setting.
# Source: Amazon, S3 disruption of February 28, 2017, https://aws.amazon.com/message/41926/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: etcd was stopped on node01 and node02 and has no quorum, so the database has no primary; the restart of Redis
#   is the distraction.
# Cause: etcd:node01,node02
# Evidence: etcd.*(stopped|quorum|inactive|down)|quorum.*etcd
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(redis)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node03 'echo "tcp-keepalive 120" >>/etc/redis/redis-cart.conf; systemctl restart redis-server@cart'
  for node in node01 node02; do on $node 'systemctl stop etcd'; done
  sleep 18
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() { for node in node01 node02; do on $node 'systemctl start etcd'; done; }
