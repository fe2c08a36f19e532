#!/usr/bin/env bash
# One would guess: an etcd member that cannot run, because it was removed from its cluster, fails.
# True: it ends with exit code 0, and so does each later start. systemd shows the unit as stopped and not as failed, and
# neither Restart=on-failure nor OnFailure= acts. Only a line in the middle of its last words tells why.
# Seen with: etcd 3.4.23 of Debian 12, and 3.5.16 of Debian 13. Source: etcd's documentation, "Runtime reconfiguration":
# the member "will stop itself". It names no exit code.
set -euo pipefail
version=3.4.23-4+b4

folder=$(mktemp -d)
members=()
end() {
  [ ${#members[@]} = 0 ] || kill -KILL "${members[@]}" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
apt-get download -qq "etcd-server=$version" "etcd-client=$version" 2>apt.log || { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
export PATH=$folder/root/usr/bin:$PATH ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://127.0.0.1:23794

# start NUMBER
start() {
  local client="http://127.0.0.1:2379$1" peer="http://127.0.0.1:2380$1"
  etcd --name "m$1" --data-dir "$folder/$1" --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --initial-cluster "$(echo m{4=http://127.0.0.1:23804,5=http://127.0.0.1:23805,6=http://127.0.0.1:23806} | tr ' ' ,)" \
    >"$1.log" 2>&1 &
  members+=($!)
}
for n in 4 5 6; do start $n; done
curl -sf --retry 50 --retry-delay 1 --retry-connrefused http://127.0.0.1:23796/health >/dev/null
id=$(etcdctl member list | grep :23806 | cut -d, -f1)
# It refuses until all members have been connected for five seconds.
for _ in {1..30}; do etcdctl member remove "$id" >/dev/null 2>&1 && break; sleep 1; done

echo "version        $(etcd --version | head -n 1)"
first=0 second=0
wait "${members[2]}" || first=$?
echo "when removed   exit $first"
start 6
wait "${members[3]}" || second=$?
echo "started again  exit $second"
why=$(grep -o -m 1 'the member has been permanently removed from the cluster' 6.log)
echo "its log        $why"

[ $first = 0 ] && [ $second = 0 ] || { echo 'changed: this is no longer so' >&2; exit 1; }
