# Story: An application is restarted on two nodes in turn.
# Cluster: bare
# Hosts: 2
# Command: restart shop --rolling --yes --confirm shop --canary 10s
# Outcomes: succeeded succeeded
prepare() { for node in node01 node02; do shop $node; done; }
stage() { start node01 node02; }
