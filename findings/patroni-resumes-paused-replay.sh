#!/usr/bin/env bash
# One would guess: after pg_wal_replay_pause(), a replica keeps its old data until somebody resumes the replay.
# True: with PostgreSQL 14 or newer, Patroni resumes the replay by itself in its next cycle. A replica that was paused in
# order to save rows from a mistaken DELETE loses them within seconds.
# Seen with: Patroni 3.0.2 and PostgreSQL 15 of Debian 12. Source: handle_parameter_change() in Patroni's
# postgresql/__init__.py.
set -euo pipefail
version=3.0.2-1

folder=$(mktemp -d)
running=()
end() {
  for pid in "${running[@]}"; do kill "$pid" && wait "$pid" || true; done 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
apt-get download -qq "patroni=$version" etcd-server=3.4.23-4+b4 postgresql-15 postgresql-client-15 libpq5 \
  python3-{dateutil,dnspython,etcd,pkg-resources,psutil,psycopg2,six,urllib3,yaml} 2>apt.log || { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
export PATH=$folder/root/usr/lib/postgresql/15/bin:$folder/root/usr/bin:$PATH HOME=$folder LC_ALL=C.UTF-8
export PYTHONPATH=$folder/root/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$folder/root/usr/lib/$(uname -m)-linux-gnu
# PostgreSQL refuses to run as root.
as=()
if [ "$(id -u)" = 0 ]; then
  as=(setpriv --reuid=65534 --regid=65534 --clear-groups)
  chown 65534:65534 "$folder"
fi

# sql MEMBER QUERY
sql() { psql -h 127.0.0.1 -p "1548$1" -U postgres -Atqc "$2" 2>&1; }
# await MEMBER QUERY RESULT
await() {
  for _ in $(seq 120); do [ "$(sql "$1" "$2")" != "$3" ] || return 0; sleep 1; done
  tail ./*.log >&2
  echo "changed: $2 never returned $3" >&2
  exit 1
}
# start MEMBER
start() {
  cat >"$1.yaml" <<END
scope: example
name: member$1
etcd3: { host: '127.0.0.1:23795' }
restapi: { listen: '127.0.0.1:1808$1', connect_address: '$(hostname):1808$1' }
bootstrap: { dcs: { loop_wait: 10 }, initdb: [{ auth: trust }] }
postgresql:
  listen: 127.0.0.1:1548$1
  connect_address: 127.0.0.1:1548$1
  data_dir: $folder/data$1
  parameters: { unix_socket_directories: $folder }
  authentication: { superuser: { username: postgres }, replication: { username: replicator } }
END
  "${as[@]}" /usr/bin/python3 -m patroni "$1.yaml" >"$1.log" 2>&1 &
  running=($! "${running[@]}")
}

etcd --listen-client-urls http://127.0.0.1:23795 --advertise-client-urls http://127.0.0.1:23795 \
  --listen-peer-urls http://127.0.0.1:23805 >etcd.log 2>&1 &
running=($!)
start 1
await 1 'select pg_is_in_recovery()' f
sql 1 'create table orders as select generate_series(1, 50)'
start 2
await 2 'select count(*) from orders' 50

echo "version   $(/usr/bin/python3 -m patroni --version | cut -d' ' -f2), $(postgres --version)"
sql 2 'select pg_wal_replay_pause()' >/dev/null
began=$SECONDS
sql 1 'delete from orders'
echo "paused    the replica has $(sql 2 'select count(*) from orders') rows"
await 2 'select count(*) from orders' 0
echo "later     the replica has 0 rows after $((SECONDS - began)) s"
line=$(grep -o -m1 'Resuming paused WAL replay.*' 2.log) || { echo 'changed: this is no longer so' >&2; exit 1; }
echo "its log   $line"
