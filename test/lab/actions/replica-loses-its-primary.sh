# Story: The configuration of a replica of Redis names a wrong port, which matters at its restart.
# Cluster: bare
# Hosts: 2
# Command: restart redis-server@node02 --yes --confirm redis-server
# Outcomes: not-healthy
prepare() { redis_pair; }
stage() {
  start node01 node02
  await node02 'redis-cli info replication | grep link_status:up'
  on node02 'sed -i "s/11 6379/11 6380/" /etc/redis/redis.conf'
}
