# A web shop that runs on Debian's own packages.
packages=etcd-server,etcd-client,patroni,postgresql,haproxy,nginx,redis-server,dnsmasq,prometheus-node-exporter

[ "$LAB_SUITE" = bookworm ] || {
  echo "lab: the shop is set up for PostgreSQL 15: use LAB_SUITE=bookworm, not $LAB_SUITE" >&2
  exit 64
}

services_of() {
  printf '%s\n' etcd patroni@15-shop prometheus-node-exporter
  case $1 in
    node01) printf '%s\n' haproxy nginx dnsmasq ;;
    node02) printf '%s\n' haproxy nginx ;;
    node03) printf '%s\n' dnsmasq redis-server@cart shop-backup.timer ;;
  esac
}

build_cluster() {
  # Debian enables what it installs. Here, each host enables its own services.
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q \
    dnsmasq etcd haproxy nginx postgresql prometheus-node-exporter redis-server
  rm "$1/etc/nginx/sites-enabled/default"
}

# Copies the files that all hosts have, then those of this host, and fills in its name and address.
seed_cluster() {
  [ -d "$here/shop/$1" ] || die 'the shop has three hosts'
  cp -r "$here/shop/all/." "$here/shop/$1/." "$2"
  grep -rlZ '@NODE@' "$2/etc" | xargs -0 sed -i "s/@NODE@/$1/g; s/@ADDRESS@/$(node_ip "$1")/g"
}

is_whole() { [ "$(back_door node01 patronictl -c /etc/patroni/15-shop.yml list | grep -c ' running ')" = 3 ]; }

# ask_database ADDRESS PORT QUERY
ask_database() {
  within jump timeout -s KILL 3 chroot "$base" /usr/lib/postgresql/15/bin/psql -Atq -h "$1" -p "$2" -U postgres -c "$3"
}

# A customer gets a page and places an order, through either HAProxy.
use_cluster() {
  local address order
  for address in "$(node_ip node01)" "$(node_ip node02)"; do
    within jump curl -fsS --noproxy '*' -m 3 -o /dev/null "http://$address/" &&
      order=$(ask_database "$address" 5000 \
        'create table if not exists orders (at timestamptz); insert into orders values (now()) returning at') &&
      echo "$order" >>"$lab/nodes/node01/orders" && return
  done
  return 1
}

# How many acknowledged orders the primary lacks. Fails while there is no primary.
damage_of_cluster() {
  local node acknowledged stored
  acknowledged=$(sort "$lab/nodes/node01/orders")
  for node in $(nodes); do
    stored=$(ask_database "$(node_ip "$node")" 5432 'select at from orders where not pg_is_in_recovery()' 2>/dev/null) || continue
    [ -z "$stored" ] || { comm -23 <(echo "$acknowledged") <(sort <<<"$stored") | wc -l && return; }
  done
  return 1
}
