#!/usr/bin/env bash
# Prints which confirmation the routine actions on a lab need. The lab of $LAB_CLUSTER must be up, and has the shipped
# sudoers. The argument is the program to ask, by default that of this checkout.
set -u
root=$(dirname "$(readlink -f "$0")")/..
lab=$root/test/lab/lab.sh program=${1:-$root/bin/plasmatop.js} cluster=${LAB_CLUSTER:-plasmacloud}
XDG_STATE_HOME=$(mktemp -d)
export XDG_STATE_HOME
trap 'rm -rf "$XDG_STATE_HOME"' EXIT

lab_folder=${LAB_DIR:-${XDG_CACHE_HOME:-/var/tmp}/plasmatop-lab}${LAB_NAME:+/labs/$LAB_NAME}
nodes=(--nodes 'node01,node02,node03')
[ "$cluster" != plasmacloud ] || nodes=(--config "$lab_folder/plasmatop.yaml")

plasmatop() { "$lab" jump "$program" "$@" "${nodes[@]}" </dev/null; }

# ask ARGUMENT…: prints the confirmation that the action needs, and changes nothing.
ask() {
  local answer
  answer=$(plasmatop "$@" --dry-run --json | jq -r 'select(.kind == "plan") |
    if .refusals != [] then "refused" elif .confirmationText then "name" else "plain yes" end')
  printf '%-12s %-10s %s\n' "$cluster" "${answer:-no plan}" "$*"
}

# after_crash NODE UNIT ARGUMENT…: asks while the unit is down after a SIGKILL.
after_crash() {
  local override=/run/systemd/system/$2.service.d
  "$lab" exec "$1" sh -c "mkdir -p $override; printf '[Service]\nRestart=no\n' >$override/crash.conf
    systemctl daemon-reload; systemctl kill -s KILL $2; while systemctl -q is-active $2; do sleep 0.2; done"
  ask "${@:3}"
  "$lab" exec "$1" sh -c "rm $override/crash.conf; systemctl daemon-reload; systemctl start $2"
}

# after_own_stop SERVICE NODE: asks for the start of an instance that this operator has stopped.
after_own_stop() {
  plasmatop stop "$1@$2" --confirm "$1" >/dev/null
  ask start "$1@$2"
  plasmatop start "$1@$2" --confirm "$1" >/dev/null
}

plasmatop wait >/dev/null
case $cluster in
  site)
    ask restart nginx@node01
    ask restart php8.2-fpm --rolling
    ask reload haproxy@node01
    ask reload postgresql@node03
    ask restart cron@node02
    after_own_stop php8.2-fpm node02
    after_crash node03 supervisor start supervisor@node03
    ;;
  shop)
    ask restart etcd --rolling
    ask restart patroni --rolling
    ask restart haproxy@node02
    ask reload nginx --rolling
    ask restart dnsmasq@node01
    ask restart prometheus-node-exporter@node03
    after_crash node02 nginx restart nginx@node02
    ;;
  plasmacloud)
    ask restart chainfire --rolling
    ask restart flaredb@node02
    ask restart iam --rolling
    ask restart fiberlb@node03
    after_own_stop novanet node01
    after_crash node02 flashdns restart flashdns@node02
    ;;
  *) echo "routine-actions: LAB_CLUSTER=$cluster has no list of actions: write site, shop or plasmacloud" >&2 && exit 64 ;;
esac
