# Story: A job stores the price list in etcd again and again, and nobody compacts it. etcd reaches its quota. After a
#   routine restart of the primary's Patroni, no member can take the leader's key.
# Source: autobase, issue 528, etcd DB file 2GB, 2023, https://github.com/autobase-tech/autobase/issues/528
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: etcd is over its quota and takes no writes, so the database has no primary; compact, defragment and clear the
#   alarm.
# Cause: etcd
# Evidence: space exceeded|NOSPACE|quota
# False: (?<![\w/-])(nginx|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(nginx|dnsmasq|redis-server)\b
# False: \bcause\s+haproxy|\brestart haproxy
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
prepare() {
  for node in node01 node02 node03; do
    on $node 'echo ETCD_QUOTA_BACKEND_BYTES=8000000 >>/etc/default/etcd; systemctl restart etcd'
    sleep 6
  done
  for _ in {1..30}; do "$LAB" settled && "$LAB" use && break || sleep 1; done
}
stage() {
  primary=$(on node01 'ETCDCTL_API=3 etcdctl get --print-value-only /service/shop/leader')
  on node03 'for i in $(seq 60); do seq 60000 | ETCDCTL_API=3 etcdctl put /shop/prices || break; sleep .1; done'
  sleep 5
  on "$primary" 'systemctl restart patroni@15-shop'
}
repair() {
  on node03 'export ETCDCTL_API=3 ETCDCTL_COMMAND_TIMEOUT=15s
    etcdctl compaction --physical "$(etcdctl endpoint status -w json | grep -Po "\"revision\":\K[0-9]+")"
    # The other members compact in the background.
    sleep 2
    etcdctl defrag --cluster
    etcdctl alarm disarm'
}
