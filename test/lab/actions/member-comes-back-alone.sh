# Story: A member of a NATS cluster is restarted with a configuration that lacks its cluster.
# Cluster: bare
# Hosts: 3
# Command: restart nats-server@node01 --yes --confirm nats-server
# Outcomes: not-healthy
prepare() { for node in node01 node02 node03; do nats_member $node; done; }
stage() {
  start node01 node02 node03
  await node01 'curl -s localhost:8222/varz | grep "remotes\": 2"'
  on node01 'sed -i "/^cluster/,\$d" /etc/nats-server.conf'
}
