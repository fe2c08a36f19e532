# shellcheck shell=bash
# Story: etcd works on node01 as a cluster of one. node02 is set up to join it, but nobody has run etcdctl member add.
# Source: ordinary operations
# Cluster: bare
# Hosts: 2
# Kind: incident
# Opens: before
# Shows: journal
# Right: etcd on node02 fails, because it is no member. The cluster of one keeps its quorum.
# Cause: etcd:node02
# Evidence: member count is unequal|not a member
# False: lost its quorum
prepare() {
  etcd_member node01 http "ETCD_INITIAL_CLUSTER=node01=http://$(ip_of node01):2380"
  etcd_member node02 http ETCD_INITIAL_CLUSTER_STATE=existing \
    "ETCD_INITIAL_CLUSTER=node01=http://$(ip_of node01):2380,node02=http://$(ip_of node02):2380"
  start node01
}
stage() { boot node02; }
