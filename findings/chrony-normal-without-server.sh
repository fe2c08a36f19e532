#!/usr/bin/env bash
# One would guess: "chronyc tracking", which many health checks read, stops saying "Leap status: Normal" when chrony has lost
# its only server.
# True: it goes on to say "Normal", and to name that server as its reference, after the server has missed the last eight
# polls. "chronyc waitsync" succeeds, too. "chronyc sources" tells: the server has the reach 0.
# Seen with: chrony 4.3 of Debian 12, and 4.6.1. Source: its manual, chronyc(1), "tracking" and "sources". It lists "Not
# synchronised" as a leap status, and does not say that a chrony without a server keeps the last one.
set -euo pipefail

folder=$(mktemp -d)
running=()
end() {
  [ ${#running[@]} = 0 ] || kill "${running[@]}" 2>/dev/null || true
  wait
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
apt-get download -qq chrony=4.3-2+deb12u3 libedit2=3.1-20221030-2 2>apt.log || { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(echo "$folder"/root/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH

# start NAME DIRECTIVE...: with -x, it leaves the clock alone
start() {
  root/usr/sbin/chronyd -d -x -U -u "$(id -un)" "pidfile $folder/$1.pid" 'bindcmdaddress /' "${@:2}" 2>>log &
  running+=($!)
}
ask() { root/usr/bin/chronyc -n -h 127.0.0.1 -p 32399 "$@"; }
reach() { ask -c sources | cut -d, -f6; }
# until_reach OCTAL: one bit for each of the last eight polls that was answered
until_reach() {
  for _ in $(seq 120); do
    [ "$(reach)" = "$1" ] && return
    sleep 0.5
  done
  echo "changed: the reach never became $1" >&2
  exit 1
}

start server 'local stratum 3' 'allow 127.0.0.0/8' 'bindaddress 127.0.0.1' 'port 12399' 'cmdport 0'
start client 'server 127.0.0.1 port 12399 minpoll -2 maxpoll -2' 'port 0' 'cmdport 32399'
until_reach 377
kill "${running[0]}"
until_reach 0
tracking=$(ask tracking | grep -E '^(Reference ID|Leap status)')
waitsync=$(ask waitsync 1 >/dev/null && echo 0 || echo $?)
root/usr/sbin/chronyd --version | cut -d' ' -f1-4
echo "its only server is stopped; reach $(reach)"
echo "$tracking"
echo "waitsync ends with $waitsync"

[[ $tracking == *127.0.0.1*Normal ]] && [ "$waitsync" = 0 ] || { echo 'changed: this is no longer so' >&2; exit 1; }
