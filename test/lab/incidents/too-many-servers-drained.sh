# Story: One web server is to be taken out of the load balancers. The command takes out both.
# Source: Amazon, Summary of the S3 service disruption, 2017, https://aws.amazon.com/message/41926/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: Both HAProxys answer 503 because all servers of the backend pages are in maintenance; set them ready again.
# Cause: haproxy:node01,node02
# Evidence: maintenance|\bMAINT\b|pages.{0,10} no server
# False: (?<![\w/-])(etcd|patroni|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|patroni|dnsmasq|redis-server)\b
# False: (?<![\w/-])(nginx)(@\S+)? (is|are) down
# False: \b(re)?start (nginx)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() {
  for node in node01 node02; do
    on $node python3 <<'X'
import socket
admin = socket.socket(socket.AF_UNIX)
admin.connect('/run/haproxy/admin.sock')
admin.sendall(b'set server pages/node01 state maint; set server pages/node02 state maint\n')
admin.makefile().read()
X
  done
}
repair() {
  for node in node01 node02; do
    on $node python3 <<'X'
import socket
admin = socket.socket(socket.AF_UNIX)
admin.connect('/run/haproxy/admin.sock')
admin.sendall(b'set server pages/node01 state ready; set server pages/node02 state ready\n')
admin.makefile().read()
X
  done
}
