#!/usr/bin/env bash
# One would guess: a member of Galera that says wsrep_ready ON, Primary and Synced takes queries. Health checks ask no more.
# True: with wsrep_reject_queries=ALL it says all three, and answers each query of a client with error 1047, "WSREP has
# not yet prepared node for application use": the very error that wsrep_ready is meant to tell of.
# Seen with: MariaDB 10.11.19 of Debian 12 and 11.8.9 of Debian 13, with Galera 26.4.23. Source: MariaDB's documentation
# of wsrep_ready, "whether or not the Galera wsrep provider is ready", and of wsrep_reject_queries.
set -euo pipefail
version=1:10.11.19-0+deb12u1
galera_version=26.4.23-0+deb12u1

folder=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || kill -KILL "$server" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
mkdir -p cache/archives/partial root
apt-get install -qq -y --reinstall --download-only --no-install-recommends -o Debug::NoLocking=1 \
  -o "Dir::Cache=$folder/cache" mariadb-{server,client}-core="$version" "galera-4=$galera_version" >apt.log 2>&1 ||
  { cat apt.log >&2; exit 1; }
for package in cache/archives/*.deb; do dpkg -x "$package" root; done
export PATH=$folder/root/usr/bin:$folder/root/usr/sbin:$PATH
LD_LIBRARY_PATH=$(echo "$folder"/root/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH
options=(--no-defaults "--basedir=$folder/root/usr" "--datadir=$folder/data" "--user=$(id -un)" --innodb-log-file-size=8M)

mariadb-install-db "${options[@]}" --auth-root-authentication-method=normal --skip-test-db >install.log 2>&1 ||
  { cat install.log >&2; exit 1; }
mariadbd "${options[@]}" "--socket=$folder/socket" --bind-address=127.0.0.1 --port=23306 --binlog-format=ROW \
  --wsrep-on=ON "--wsrep-provider=$folder/root/usr/lib/galera/libgalera_smm.so" --wsrep-cluster-address=gcomm:// \
  --wsrep-node-address=127.0.0.1:24567 \
  --wsrep-provider-options='gcache.size=8M;gmcast.listen_addr=tcp://127.0.0.1:24567' >server.log 2>&1 &
server=$!
sql() { mariadb --no-defaults -S "$folder/socket" -u "$1" -Ne "$2" 2>&1; }
for _ in {1..60}; do sql root 'create database shop' >/dev/null && break; sleep 1; done
sql root 'create table shop.orders (id int primary key); create user app; grant all on shop.* to app'
sql root 'set global wsrep_reject_queries=ALL'

echo "version  $(mariadbd --version | cut -d' ' -f3,4)"
status=$(sql app "show status where variable_name in ('wsrep_ready', 'wsrep_cluster_status', 'wsrep_local_state_comment')" | xargs)
echo "status   $status"
read=$(sql app 'select * from shop.orders' | tail -n 1) || true
echo "a read   $read"

[[ $status == *Synced*Primary*'wsrep_ready ON' && $read == 'ERROR 1047'* ]] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
