# Story: A stopped application is started while its requests fail.
# Cluster: bare
# Hosts: 1
# Command: start shop@node01 --yes --confirm shop
# Outcomes: succeeded
prepare() { shop_behind_nginx node01; }
stage() {
  start node01
  visit node01
  on node01 'systemctl stop shop'
  await node01 '[ $(grep -c " 502 " /var/log/nginx/access.log) -gt 20 ]'
}
