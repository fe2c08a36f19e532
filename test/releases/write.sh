#!/usr/bin/env bash
# Lets a release write its state folder on a real lab, and stores it in test/fixtures/releases/NAME.
#
#   LAB_CLUSTER=shop npm run lab -- up
#   test/releases/write.sh NAME CHECKOUT
#
# CHECKOUT is a built checkout of the release. The script needs root, tmux and jq, takes a few minutes, and leaves
# the lab healthy. Afterwards, add the release and its checksum to test/releases/releases.ts.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
export LAB_CLUSTER=shop
lab_folder=${LAB_DIR:-${XDG_CACHE_HOME:-/var/tmp}/plasmatop-lab}${LAB_NAME:+/labs/$LAB_NAME}

die() {
  echo "write.sh: $*" >&2
  exit 1
}

[ $# -eq 2 ] || die 'usage: test/releases/write.sh NAME CHECKOUT'
target=$here/../fixtures/releases/$1
checkout=$(readlink -f "$2")
[ ! -e "$target" ] || die "the data of $1 exist, and are never rewritten"
[ -e "$checkout/dist/cli.js" ] || die "$checkout is not built: run npm run build there"

work=$(mktemp -d)
console() { tmux -S "$work/tmux" "$@"; }
clean_up() {
  console kill-server 2>/dev/null || true
  rm -rf "$work"
}
trap clean_up EXIT

lab() { "$here/../lab/lab.sh" "$@"; }

# await COMMAND…: repeats the command until it succeeds, for two minutes at most.
await() {
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || die "gave up on: $*"$'\n'"$(console capture-pane -p 2>/dev/null)"
    sleep 0.3
  done
}

# The release sees the work folder as /srv, on a host named jump, so that it stores nothing about this machine.
cat >"$work/plasmatop" <<X
#!/bin/sh
if [ "\$1" != --inside ]; then exec '$here/../lab/lab.sh' jump unshare --uts --mount "\$0" --inside "\$@"; fi
shift
hostname jump && mount --bind '$work' /srv && cd "/srv/\${FOLDER:-shop}" &&
  exec env -i PATH="\$PATH" HOME=/srv XDG_STATE_HOME=/srv/state LANG=C.UTF-8 TZ=Europe/Berlin TERM=xterm-256color \\
    node '$checkout/bin/plasmatop.js' "\$@"
X
chmod +x "$work/plasmatop"
plasmatop() { "$work/plasmatop" "$@"; }

shows() { console capture-pane -p | tr -s ' \n' ' ' | grep -Eq "$1"; }

# press KEY…: presses one key at a time, because the console takes a burst of keys for pasted text.
press() {
  local key
  for key; do
    console send-keys "$key"
    sleep 0.3
  done
}

# The console may ignore a key that follows closely on an action, so each step is checked.
open_palette() { shows 'enter choose' || { press : && sleep 1 && shows 'enter choose'; }; }

palette() {
  await open_palette
  press "$1"
  sleep 1
  press Enter
  await eval "! shows 'enter choose'"
}

# confirm NAME: confirms the open dialog, with the name if it asks for one.
confirm() {
  await shows 'Ctrl-Y yes|after the name'
  if shows 'after the name'; then press "$1"; fi
  await shows 'Ctrl-Y yes'
  press C-y
}

has_audit_records() { [ "$(grep -c "$2" "$work/state/plasmatop/audit.jsonl")" -ge "$1" ]; }
has_replica() { lab exec node02 redis-cli -p 6390 info replication | grep -q master_link_status:up; }

prepare_cluster() {
  local file=/etc/redis/redis-cart.conf node
  await lab settled
  lab exec node02 tee "$file" >/dev/null <<<"$(lab exec node03 cat "$file")"$'\nreplicaof 10.77.0.13 6390'
  lab exec node02 systemctl enable -q --now redis-server@cart
  # With this group, the operator may drain the servers of HAProxy.
  for node in node01 node02; do lab exec "$node" usermod -aG haproxy ops; done
  await has_replica
}

prepare_operator() {
  cp -r "$here/inputs/." "$work"
  chmod -R go= "$work"
  mkdir "$work/output"
  cp "$lab_folder/keys/ops" "$lab_folder/known_hosts" "$work"
  sed "s|$lab_folder/keys|/srv|; s|$lab_folder|/srv|" "$lab_folder/ssh_config" >"$work/shop/ssh_config"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=client \
    -keyout "$work/every-risk/client.key" -out "$work/every-risk/client.crt" 2>/dev/null
  FOLDER=every-risk plasmatop trust
  plasmatop trust
}

# A bad configuration lets a start fail, until somebody repairs it.
record_incident() {
  console new-session -d -x 160 -y 50 "$work/plasmatop"
  await shows 'nginx ● ok'
  plasmatop maintenance add node03 --for 2h --reason 'new kernel'
  plasmatop maintenance remove node03

  lab exec node01 sh -c 'echo "wrong;" >/etc/nginx/conf.d/wrong.conf; systemctl restart nginx || true'
  await shows 'nginx.* (down|failed)'
  plasmatop status --json >"$work/output/status-incident.json" || true
  plasmatop maintenance add nginx@node01 --for 1h --reason 'bad release'
  plasmatop maintenance list --json >"$work/output/maintenance.jsonl"
  plasmatop status --json >"$work/output/status-maintenance.json" || true
  plasmatop maintenance remove nginx@node01
  lab exec node01 rm /etc/nginx/conf.d/wrong.conf
  palette 'restart nginx node01'
  confirm nginx
  await has_audit_records 1 '"phase":"outcome".*"units":\["nginx'
  await shows 'nginx ● ok'

  # On the row of a service, this restarts one node after the other.
  palette restart
  await shows 'Ctrl-Y yes|after the name'
  press C-t
  confirm nginx
  await has_audit_records 1 '"phase":"rollout-end"'
  await plasmatop status
  console kill-server
}

run_commands() {
  plasmatop restart etcd@node02 --confirm etcd --reason 'memory leak' --json >"$work/output/restart.jsonl" || true
  plasmatop maintenance add node02 --for 30m --reason 'new disk'
  plasmatop audit --json >"$work/output/audit.jsonl"
}

prepare_cluster
prepare_operator
plasmatop discover --out /srv/discovered
await plasmatop status
plasmatop status --json >"$work/output/status-healthy.json"
record_incident
run_commands
node "$here/stored-fields.ts" "$checkout" >"$work/fields.json"

rm "$work"/every-risk/client.*
mkdir -p "$target"
cp -r "$work"/{state,shop,every-risk,discovered,output,fields.json} "$target"
echo "write.sh: stored $(du -sh "$target" | cut -f1) in test/fixtures/releases/$1"
