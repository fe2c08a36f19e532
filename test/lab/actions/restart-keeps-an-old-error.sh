# Story: An application logs the same error before and after its restart.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: succeeded
prepare() {
  shop node01
  echo logs-errors | place node01 /etc/shop.conf
}
stage() {
  start node01
  await node01 'journalctl -u shop | grep "job 5"'
}
