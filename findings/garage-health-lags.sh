#!/usr/bin/env bash
# One would guess: Garage's /health tells whether a node can serve reads.
# True: it errs both ways. With two copies and one of three nodes stopped, it says 503 "reads and writes will fail", and
# reads work: a load balancer that goes by it takes out every node. With three copies and two nodes that fall silent, the
# last one goes on saying 200 "fully operational", and answers no read.
# Seen with: Garage 2.2.0 of conda-forge. Source: its documentation of the admin API, "Health": 200 if a quorum of nodes
# is connected. That is the quorum of writes, and a silent node counts as connected until several pings have failed.
set -euo pipefail
version=2.2.0
type micromamba >/dev/null || { echo 'micromamba is needed: https://mamba.readthedocs.io' >&2; exit 1; }

folder=$(mktemp -d)
running=()
stop() {
  [ ${#running[@]} = 0 ] || kill -KILL "${running[@]}" 2>/dev/null || true
  wait 2>/dev/null
  running=()
}
trap 'stop; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -y -p "$folder/env" -c conda-forge "garage=$version" curl >install.log 2>&1 || { cat install.log >&2; exit 1; }
export PATH=$folder/env/bin:$PATH
key=GK$(printf %024d 1) secret=$(printf %064d 2)

ctl() { garage -c "$1.toml" "${@:2}" 2>>ctl.log; }
health() { curl -s -m 5 -w '%{http_code}' http://127.0.0.1:23913/health | sed 2d | tr '\n' ' '; }
s3() {
  curl -s -m 5 -o /dev/null -w '%{http_code}' --aws-sigv4 aws:amz:garage:s3 -u "$key:$secret" \
    -H x-amz-content-sha256:UNSIGNED-PAYLOAD "$@" http://127.0.0.1:23910/shop/file || true
}
# await COMMAND PATTERN
await() {
  for _ in {1..120}; do [[ $($1) == $2 ]] && return; sleep 1; done
  echo "$1 never said $2" >&2
  exit 1
}
write() { s3 -X PUT -d text; }
# cluster COPIES: three nodes, and a file in a bucket
cluster() {
  for n in 1 2 3; do
    printf '%s\n' "metadata_dir='$folder/$1/meta$n'" "data_dir='$folder/$1/data$n'" "db_engine='sqlite'" \
      "replication_factor=$1" rpc_{bind,public}_addr="'127.0.0.1:239${n}1'" "rpc_secret='$secret'" \
      '[s3_api]' "s3_region='garage'" "api_bind_addr='127.0.0.1:239${n}0'" \
      '[admin]' "api_bind_addr='127.0.0.1:239${n}3'" >"$n.toml"
    garage -c "$n.toml" server >"$n.log" 2>&1 &
    running+=($!)
    curl -s --retry 50 --retry-delay 1 --retry-connrefused "http://127.0.0.1:239${n}3/" >/dev/null
    id=$(ctl $n node id -q)
    [ $n = 1 ] || ctl 1 node connect "$id"
    ctl 1 layout assign -z "zone$n" -c 1G "${id:0:16}"
  done
  ctl 1 layout apply --version 1
  await health '*fully*'
  ctl 1 key import --yes "$key" "$secret"
  ctl 1 bucket create shop
  ctl 1 bucket allow --read --write shop --key "$key"
  await write 200
} >/dev/null

echo "version                   $(basename env/conda-meta/garage-*.json .json)"
cluster 2
kill "${running[2]}"
await health '*503*'
alarm=$(health) works=$(s3)
echo "2 copies, 1 node stopped  health: $alarm; a read: $works"
stop

cluster 3
kill -STOP "${running[@]:1}"
fails=$(s3) calm=$(health)
echo "3 copies, 2 nodes silent  health: $calm; a read: ${fails/000/no answer}"

[[ $alarm == *'reads and writes will fail 503'* && $works = 200 && $calm == *'fully operational 200'* && $fails = 000 ]] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
