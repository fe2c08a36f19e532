# Story: An application logs a new error only during its first seconds.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: succeeded
prepare() { shop node01; }
stage() {
  start node01
  spoil node01 logs-errors-at-first
}
