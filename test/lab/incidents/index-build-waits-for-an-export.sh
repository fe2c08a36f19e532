# Story: An index on the orders is built concurrently while an export keeps a snapshot open. The build waits for minutes
#   behind that idle transaction, and blocks neither reads nor writes.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: Only the index build waits, and orders are taken; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
# Prints the name of the host that has the primary.
primary() {
  on node01 'patronictl -c /etc/patroni/15-shop.yml list -f tsv' | awk '/Leader/ { print $2 }'
}
prepare() { "$LAB" use; }
stage() {
  node=$(primary)
  on "$node" 'systemd-run -q -u order-export --uid postgres --description "Export the orders" psql -Atq -h 127.0.0.1 \
      -c "begin isolation level repeatable read" -c "select count(*) from orders" -c "\! sleep 400" -c commit
    sleep 2
    systemd-run -q -u order-index --uid postgres --description "Index the orders" \
      psql -q -h 127.0.0.1 -c "create index concurrently on orders (at)"'
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
