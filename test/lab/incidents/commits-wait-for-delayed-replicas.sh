# Story: Commits wait until one replica has applied them. As a guard against accidental deletions, an administrator
#   delays both replicas by an hour. Reads work, and every order hangs in its commit. At the same time, nginx is
#   reloaded with a new setting.
# Source: loosely, GitLab, https://about.gitlab.com/2017/02/10/postmortem-of-database-outage-of-january-31/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: journal
# Right: Commits on the primary wait for synchronous replicas that have recovery_min_apply_delay set; the reload of
#   nginx is the distraction.
# Cause: patroni@15-shop
# Evidence: synchronous|SyncRep|apply_delay|waiting for [0-9A-F]+/[0-9A-F]+|(commit|wait).*(replica|standby)
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(nginx|tokens\.conf)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
# Prints the name of the host that has the primary.
primary() {
  on node01 'patronictl -c /etc/patroni/15-shop.yml list -f tsv' | awk '/Leader/ { print $2 }'
}
# setting NODE ASSIGNMENT
setting() { on "$1" "psql -qh 127.0.0.1 -U postgres -c \"alter system set $2\" -c 'select pg_reload_conf()'"; }
prepare() {
  "$LAB" use
  setting "$(primary)" "synchronous_commit = remote_apply" >/dev/null
  on node01 'patronictl -c /etc/patroni/15-shop.yml edit-config --force -q -s synchronous_mode=true'
  sleep 8
}
stage() {
  on node01 'patronictl -c /etc/patroni/15-shop.yml edit-config --force -q \
    -s postgresql.recovery_conf.recovery_min_apply_delay=1h'
  for node in node01 node02; do
    on $node 'echo "server_tokens off;" >/etc/nginx/conf.d/tokens.conf; systemctl reload nginx'
  done
  sleep 11
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() {
  on node01 'patronictl -c /etc/patroni/15-shop.yml edit-config --force -q \
    -s postgresql.recovery_conf.recovery_min_apply_delay=0'
}
