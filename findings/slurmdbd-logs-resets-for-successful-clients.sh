#!/usr/bin/env bash
# One would guess: "error: … Connection reset by peer" in slurmdbd's log means that a client or the network has failed.
# True: slurmdbd also logs it for some runs of sacctmgr that succeed, if the client has to wait for a CPU. A monitor that
# counts error lines then finds errors on a healthy but busy head node.
# Seen with: Slurm 22.05.8 of Debian 12. Source: this run; the line comes from Slurm's _conn_readable().
set -euo pipefail
version=22.05.8-4+deb12u3

folder=$(mktemp -d)
running=()
end() {
  for pid in "${running[@]}"; do kill "$pid" && wait "$pid" || true; done 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
chmod 755 .
apt-get download -qq {slurmdbd,slurm-client,slurm-wlm-basic-plugins,slurm-wlm-mysql-plugin}="$version" munge libmunge2 \
  mariadb-server-core libmariadb3 libaio1 liburing2 libnuma1 libpmem1 libndctl6 libdaxctl1 libkmod2 2>apt.log ||
  { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
lib=$folder/root/usr/lib/$(uname -m)-linux-gnu
export PATH=$folder/root/usr/sbin:$folder/root/usr/bin:$PATH LD_LIBRARY_PATH=$lib:$lib/slurm-wlm SLURM_CONF=$folder/slurm.conf

common=("PluginDir=$lib/slurm-wlm" "SlurmUser=$(id -un)" "AuthInfo=socket=$folder/munge.socket")
printf '%s\n' "${common[@]}" ClusterName=example SlurmctldHost=localhost AccountingStorageType=accounting_storage/slurmdbd \
  AccountingStoragePort=16819 "AccountingStoragePass=$folder/munge.socket" >slurm.conf
printf '%s\n' "${common[@]}" DbdHost=localhost DbdPort=16819 "PidFile=$folder/slurmdbd.pid" \
  StorageType=accounting_storage/mysql StorageHost=127.0.0.1 StoragePort=13306 StorageUser=root >slurmdbd.conf
head -c 128 /dev/urandom >munge.key
chmod 600 slurmdbd.conf munge.key

# start NAME COMMAND…
start() {
  "${@:2}" >"$1.log" 2>&1 &
  running=($! "${running[@]}")
}
mkdir data
database=(mariadbd --no-defaults --user="$(id -un)" --basedir="$folder/root/usr" --datadir="$folder/data")
{ printf '%s\n' 'create database mysql;' 'use mysql;' && cat root/usr/share/mysql/mysql_system_tables.sql; } |
  "${database[@]}" --bootstrap 2>bootstrap.log || { cat bootstrap.log >&2; exit 1; }
start mariadb "${database[@]}" --skip-grant-tables --bind-address=127.0.0.1 --port=13306 --socket="$folder/mariadb.socket"
start munge munged -F -f --key-file="$folder/munge.key" --socket="$folder/munge.socket" --pid-file="$folder/munge.pid" \
  --seed-file="$folder/munge.seed"
start slurmdbd taskset -c 0 slurmdbd -D
for attempt in $(seq 60); do
  ! sacctmgr show cluster &>client.log || break
  [ "$attempt" -lt 60 ] || { tail ./*.log >&2; exit 1; }
  sleep 1
done

echo "version   $(slurmdbd -V)"
resets() { grep -c 'Connection reset by peer' slurmdbd.log || true; }
before=$(resets)
# The client shares the server's core, at the lowest priority. A client that fails ends this script.
for _ in $(seq 200); do taskset -c 0 chrt --idle 0 sacctmgr show cluster >/dev/null; done
count=$(($(resets) - before))
echo "clients   200 runs of sacctmgr succeeded, and $count resets were logged"
[ "$count" -gt 0 ] || { echo 'changed: this is no longer so' >&2; exit 1; }
echo "its log   $(grep -m1 'Connection reset by peer' slurmdbd.log)"
