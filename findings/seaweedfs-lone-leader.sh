#!/usr/bin/env bash
# One would guess: the leader of three SeaweedFS masters gives up when the two others are gone, as a leader of etcd does,
# and /cluster/healthz says so.
# True: half a minute later it still calls itself the leader, and /cluster/healthz answers 200. Only a count of the
# masters that answer shows that the majority is lost.
# Seen with: SeaweedFS 4.18 of conda-forge, with its default Raft. Source: this run.
set -euo pipefail
version=4.18
type micromamba >/dev/null || { echo 'micromamba is needed: https://mamba.readthedocs.io' >&2; exit 1; }

folder=$(mktemp -d)
declare -A masters
end() {
  kill -KILL "${masters[@]}" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
micromamba create -y -p "$folder/env" -c conda-forge "seaweedfs=$version" >install.log 2>&1 || { cat install.log >&2; exit 1; }

ports=(19333 19334 19335)
ask() { curl -s -m 2 "${@:3}" "http://127.0.0.1:$1/cluster/$2" || true; }
for port in "${ports[@]}"; do
  mkdir "$port"
  env/bin/weed master -ip=127.0.0.1 -port="$port" -mdir="$port" \
    -peers=127.0.0.1:19333,127.0.0.1:19334,127.0.0.1:19335 >"$port.log" 2>&1 &
  masters[$port]=$!
done
# Until all three name the same leader.
for _ in $(seq 60); do
  named=$(for port in "${ports[@]}"; do ask "$port" status | sed -n 's/.*"Leader":"127.0.0.1:\([0-9]*\).*/\1\n/p'; done | grep . || true)
  [ "$(wc -l <<<"$named")" = 3 ] && [ "$(uniq <<<"$named" | wc -l)" = 1 ] && break
  sleep 1
done
leader=$(head -1 <<<"$named")
for port in "${ports[@]}"; do [ "$port" = "$leader" ] || kill -KILL "${masters[$port]}"; done
sleep 30 2>/dev/null

status=$(ask "$leader" status)
health=$(ask "$leader" healthz -o /dev/null -w '%{http_code}')
echo "alone for 30 s: /cluster/status $status"
echo "alone for 30 s: /cluster/healthz $health"
[[ $status = *'"IsLeader":true'* && $health = 200 ]] || { echo 'changed: this is no longer so' >&2; exit 1; }
