# Story: A new firewall on the host of the primary drops what other hosts send to port 5432. Orders are still taken
#   through the HAProxy of that host, but they no longer reach the replicas.
# Source: ordinary operations
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: Port 5432 of node01 is filtered, so the replicas cannot follow the primary; open the port.
# Cause: :node01
# Evidence: firewall|filtered|5432.*(time|drop|reach|block)|(replica|standby|walreceiver).*(behind|lag|timeout)
# False: ^\W*(likely )?cause\W+(etcd|nginx|haproxy|dnsmasq|redis)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  on node01 'patronictl -c /etc/patroni/15-shop.yml list -f tsv | grep -q "node01.*Leader" ||
    patronictl -c /etc/patroni/15-shop.yml switchover --force --candidate node01 shop' >/dev/null
  while [ $SECONDS -lt 70 ]; do "$LAB" settled && use && return || sleep 1; done
  return 1
}
stage() { "$LAB" filter node01 5432 all; }
use() {
  # The customer orders, and then looks for a recent order in the history, which a replica serves.
  timeout 4 "$LAB" use >/dev/null 2>&1 || return
  sleep .5
  on node03 "timeout 2 psql -Atq -h 127.0.0.1 -U postgres \
    -c \"select max(at) > now() - interval '6 s' from orders\"" | grep -qx t
}
repair() { "$LAB" heal node01; }
