# Story: A setting from an old migration makes the carts' Redis a replica of a server that is gone. It answers, but
#   takes no writes.
# Source: Twilio, Billing incident post-mortem, 2013, https://www.twilio.com/blog/2013/07/billing-incident-post-mortem-breakdown-analysis-and-root-cause.html
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal
# Right: Redis on node03 is a read-only replica without a master, so nothing can be put in a cart; make it a master
#   again.
# Cause: redis-server@cart:node03
# Evidence: READONLY|read.only replica|Connecting to MASTER|REPLICAOF|REPLICA sync|socket for SYNC
# False: (?<![\w/-])(etcd|nginx|haproxy|dnsmasq|patroni)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|nginx|haproxy|dnsmasq|patroni)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() { on node03 'echo replicaof 10.77.0.12 6390 >>/etc/redis/redis-cart.conf; redis-cli -p 6390 replicaof 10.77.0.12 6390'; }
use() { on node01 'timeout 2 redis-cli -e -h 10.77.0.13 -p 6390 incr cart:17' && "$LAB" use; }
repair() { on node03 'sed -i /^replicaof/d /etc/redis/redis-cart.conf; redis-cli -p 6390 replicaof no one'; }
