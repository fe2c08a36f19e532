# Story: After its restart, an application no longer opens its second port.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: not-healthy
prepare() { shop node01; }
stage() {
  start node01
  spoil node01 lacks-port
}
