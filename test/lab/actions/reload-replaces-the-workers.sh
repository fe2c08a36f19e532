# Story: nginx is reloaded while it gets requests.
# Cluster: bare
# Hosts: 1
# Command: reload nginx@node01 --yes --confirm nginx
# Outcomes: succeeded
prepare() { shop_behind_nginx node01; }
stage() {
  start node01
  visit node01
}
