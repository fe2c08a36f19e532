#!/usr/bin/env bash
# One would guess: a Ping (org.freedesktop.DBus.Peer) through systemd-stdio-bridge, the way of "systemctl -H" and
# "busctl -H", reaches the peer that it names, and so proves that this peer lives.
# True: the bridge answers it itself. The Ping succeeds for a name that nobody owns, while the same call made on the bus
# fails. Other calls are passed on. A watchdog over the bridge must call a method of the peer's own.
# Seen with: systemd 252 and D-Bus 1.14 of Debian 12. Source: sd_bus_process() answers the Peer interface of each
# connection (process_builtin in sd-bus.c), and the bridge reads with it.
set -euo pipefail
version=252.39-1~deb12u2
dbus=1.14.10-1~deb12u2

folder=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
apt-get download -qq "systemd=$version" "libsystemd-shared=$version" "dbus-daemon=$dbus" "libdbus-1-3=$dbus" 2>apt.log ||
  { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(printf '%s:' "$folder"/root/{,usr/}lib/*-linux-gnu "$folder"/root/usr/lib/*-linux-gnu/systemd)
export LD_LIBRARY_PATH=${LD_LIBRARY_PATH%:}
bin=$folder/root/usr/bin

cat >bus.conf <<X
<busconfig>
  <listen>unix:path=$folder/bus</listen>
  <policy context="default"><allow send_destination="*"/><allow receive_sender="*"/></policy>
</busconfig>
X
"$bin/dbus-daemon" --config-file=bus.conf --nofork 2>bus.log &
server=$!
until [ -S bus ]; do kill -0 "$server"; sleep 0.1; done

bus=unix:path=$folder/bus
bridge="unixexec:path=$bin/systemd-stdio-bridge,argv1=--bus-path%3d$bus"
# call ADDRESS INTERFACE METHOD: to a name that nobody owns
call() { "$bin/busctl" --address="$1" call org.example.Nobody / "$2" "$3" 2>&1 && echo answered || true; }

echo "version                   $("$bin/busctl" --version | head -n 1)"
direct=$(call "$bus" org.freedesktop.DBus.Peer Ping)
echo "Ping on the bus           $direct"
bridged=$(call "$bridge" org.freedesktop.DBus.Peer Ping)
echo "Ping over the bridge      $bridged"
other=$(call "$bridge" org.example.Nobody Hello)
echo "another call over it      $other"

[[ $direct = *'was not provided'* && $bridged = answered && $other = *'was not provided'* ]] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
