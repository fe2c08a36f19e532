# Story: One of two instances is stopped.
# Cluster: bare
# Hosts: 2
# Command: stop shop@node01 --yes --confirm shop
# Outcomes: succeeded
prepare() { for node in node01 node02; do shop $node; done; }
stage() { start node01 node02; }
