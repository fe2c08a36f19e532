# Story: A replica of Redis is restarted.
# Cluster: bare
# Hosts: 2
# Command: restart redis-server@node02 --yes --confirm redis-server
# Outcomes: succeeded
prepare() { redis_pair; }
stage() {
  start node01 node02
  await node02 'redis-cli info replication | grep link_status:up'
}
