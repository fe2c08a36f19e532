# Story: An application rejects its configuration at the restart.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: failed
prepare() { shop node01; }
stage() {
  start node01
  spoil node01 exits
}
