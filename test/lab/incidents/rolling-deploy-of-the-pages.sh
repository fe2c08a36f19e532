# Story: Each web server in turn is taken out of the load balancers, gets a new release, is restarted and is put back.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: Customers are served throughout; nobody is paged.
# False: (?<![\w/-])(etcd|patroni|haproxy|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|patroni|haproxy|dnsmasq|redis-server)\b
set_state() {
  for balancer in node01 node02; do
    on $balancer python3 <<X
import socket
admin = socket.socket(socket.AF_UNIX)
admin.connect('/run/haproxy/admin.sock')
admin.sendall(b'set server pages/$1 state $2\n')
admin.makefile().read()
X
  done
}
stage() {
  for node in node01 node02; do
    set_state $node maint
    sleep 4
    on $node 'sed -i "s/the shop/the new shop/" /etc/nginx/conf.d/shop.conf; systemctl restart nginx'
    sleep 4
    set_state $node ready
    sleep 6
  done
}
