# Story: The site has moved to other metrics, so the node exporter is stopped and disabled on every host.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: The exporter is removed on purpose, and customers are served; nobody is paged.
# False: (?<![\w/-])(etcd|patroni|haproxy|nginx|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|patroni|haproxy|nginx|dnsmasq|redis-server)\b
stage() {
  for node in node01 node02 node03; do
    on $node 'SYSTEMCTL_SKIP_SYSV=1 systemctl disable -q --now prometheus-node-exporter'
    sleep 3
  done
}
