# Story: The carts' Redis has two replicas. A switchover makes the primary follow node01, but omits to promote node01.
#   Every member now follows another replica, and none takes writes.
# Source: ordinary operations
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal
# Right: Redis has no primary, because all three members are replicas; make node03 the primary again.
# Cause: redis-server@cart
# Evidence: no (redis )?(primary|master|leader)|without (a )?(primary|master|leader)|(all|every|only).{0,30}replicas?\b|NOMASTERLINK|READONLY|read.only replica|follows? (each other|(a|another) replica)|not connected with my master
prepare() {
  for node in node01 node02; do
    { on node03 'cat /etc/redis/redis-cart.conf'; echo 'replicaof 10.77.0.13 6390'; } | put $node /etc/redis/redis-cart.conf
    on $node 'systemctl enable -q --now redis-server@cart'
  done
  on node03 'for second in $(seq 30); do
      [ "$(redis-cli -p 6390 info replication | grep -c state=online)" != 2 ] || exit 0
      sleep 1
    done
    exit 1'
}
stage() { on node03 'redis-cli -p 6390 replicaof 10.77.0.11 6390'; }
# A customer fills a cart on whichever member takes writes, and orders.
use() {
  on node01 'for host in 13 11 12; do ! timeout 1 redis-cli -e -h 10.77.0.$host -p 6390 incr cart:17 || exit 0; done
    exit 1' && "$LAB" use
}
repair() { on node03 'redis-cli -p 6390 replicaof no one'; }
