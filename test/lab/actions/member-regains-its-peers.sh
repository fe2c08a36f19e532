# Story: A member of a NATS cluster is restarted.
# Cluster: bare
# Hosts: 3
# Command: restart nats-server@node01 --yes --confirm nats-server
# Outcomes: succeeded
prepare() { for node in node01 node02 node03; do nats_member $node; done; }
stage() {
  start node01 node02 node03
  await node01 'curl -s localhost:8222/varz | grep "remotes\": 2"'
}
