# Story: After its restart, an application logs a new error every second.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: not-healthy
prepare() { shop node01; }
stage() {
  start node01
  spoil node01 logs-errors
}
