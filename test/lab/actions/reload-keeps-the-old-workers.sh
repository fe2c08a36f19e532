# Story: The new configuration of nginx has a port that is taken, which its test does not show.
# Cluster: bare
# Hosts: 1
# Command: reload nginx@node01 --yes --confirm nginx
# Outcomes: unverified
prepare() { shop_behind_nginx node01; }
stage() {
  start node01
  echo 'server { listen 9090; }' | put node01 /etc/nginx/conf.d/new.conf
}
