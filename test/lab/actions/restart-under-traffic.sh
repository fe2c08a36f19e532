# Story: An application behind nginx is restarted while it gets requests.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: succeeded
prepare() { shop_behind_nginx node01; }
stage() {
  start node01
  visit node01
}
