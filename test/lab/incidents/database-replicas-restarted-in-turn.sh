# Story: After an update, the two replicas of the database are restarted, one after the other.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: The primary takes orders throughout, and both replicas come back; nobody is paged.
# False: (?<![\w/-])(etcd|nginx|haproxy|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|haproxy|dnsmasq|redis-server)\b
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() {
  primary=$(on node01 'ETCDCTL_API=3 etcdctl get --print-value-only /service/shop/leader')
  for node in node01 node02 node03; do
    [ $node != "$primary" ] || continue
    on $node 'systemctl restart patroni@15-shop'
    sleep 18
  done
}
