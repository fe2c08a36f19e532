#!/usr/bin/env bash
# One would guess: when HAProxy logs "Server web/b is UP", that server gets requests again, and the line that puts a
# server back into service says how many servers the backend now has, as the line that took it out does.
# True: a drained server that fails its check and recovers is logged as "is UP", with the usual wording. It is still
# drained, which only a second line says. The line that really puts it back has no count of servers.
# Seen with: HAProxy 2.6.12 of Debian 12. Source: this run. HAProxy's management guide describes the states under
# "set server", but not their log lines.
set -euo pipefail
haproxy_version=2.6.12-1+deb12u4

folder=$(mktemp -d)
end() {
  kill $(jobs -p) 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
mkdir -p cache/archives/partial root
apt-get install -qq -y --reinstall --download-only --no-install-recommends -o Debug::NoLocking=1 \
  -o "Dir::Cache=$folder/cache" "haproxy=$haproxy_version" socat >apt.log 2>&1 || { cat apt.log >&2; exit 1; }
for package in cache/archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(echo "$folder"/root/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH

cat >haproxy.cfg <<CONF
global
  log stdout format raw local0
  stats socket $folder/socket level admin
listen web
  log global
  bind 127.0.0.1:13380
  timeout connect 1s
  timeout client 5s
  timeout server 5s
  server a 127.0.0.1:13380
  server b 127.0.0.1:13381 check inter 100ms
CONF
ask() { echo "$1" | root/usr/bin/socat - "$folder/socket"; }
status() { ask 'show stat' | awk -F, '$2 == "b" { print $18 }'; }
# await COMMAND…: waits up to ten seconds for the command to succeed.
await() {
  for _ in $(seq 100); do "$@" 2>/dev/null && return || sleep 0.1; done
  echo "changed: this never succeeded: $*" >&2
  exit 1
}

root/usr/sbin/haproxy -db -f haproxy.cfg >log 2>errors &
await grep -q 'web/b is DOWN' log
ask 'set server web/b state drain' >/dev/null
root/usr/bin/socat TCP-LISTEN:13381,bind=127.0.0.1,fork,reuseaddr /dev/null &
await grep -q 'web/b is UP, reason' log
after_up=$(status)
ask 'set server web/b state ready' >/dev/null
await grep -q 'leaving forced drain' log

echo "version                HAProxy $haproxy_version"
grep '^Server web/b' log | sed 's/^/log                    /'
echo "status after \"is UP\"   $after_up"
echo "status at the end      $(status)"

[[ $after_up = DRAIN* ]] && grep -qx 'Server web/b remains in forced drain mode.' log &&
  grep -qx 'Server web/b is UP (leaving forced drain).' log || { echo 'changed: this is no longer so' >&2; exit 1; }
