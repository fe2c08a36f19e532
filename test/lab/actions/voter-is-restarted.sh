# Story: A member of etcd is restarted.
# Cluster: bare
# Hosts: 3
# Command: restart etcd@node03 --yes --confirm etcd
# Outcomes: succeeded
prepare() { for node in node01 node02 node03; do etcd_member $node; done; }
stage() { start node01 node02 node03; }
