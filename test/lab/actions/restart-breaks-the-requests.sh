# Story: After its restart, an application passes its check and fails every request.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: not-healthy
prepare() { shop_behind_nginx node01; }
stage() {
  start node01
  visit node01
  spoil node01 fails-requests
}
