# Story: A new version crashes 20 s after its start.
# Cluster: bare
# Hosts: 2
# Command: restart shop --rolling --yes --confirm shop
# Outcomes: not-healthy
prepare() { for node in node01 node02; do shop $node; done; }
stage() {
  start node01 node02
  for node in node01 node02; do spoil $node crashes; done
}
