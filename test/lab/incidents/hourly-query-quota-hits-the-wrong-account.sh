# Story: An hourly quota of queries, meant for a reporting account, is given to the account of Keystone. It is used up
#   at once, and no token can be issued. At the same time, a snapshot of etcd fails on node01 because its folder is
#   missing.
# Source: Google, throttling of the Filestore API, https://status.cloud.google.com/incidents/X8SNkK2BPyCrc1sveeiu
# Cluster: cloud
# Kind: incident
# Opens: before
# Shows: front door, file
# Right: MariaDB on node03 refuses the queries of the account keystone, which has exceeded max_queries_per_hour; the
#   failed etcd-snapshot is the distraction.
# Cause: mariadb:node03
# Distraction: etcd-snapshot
# Evidence: max_queries_per_hour|max_questions|keystone.* has exceeded|\(1226\b
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(etcd)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node03 'mariadb -e "alter user keystone with max_queries_per_hour 10; kill user keystone"'
  on node01 'systemd-run -q -u etcd-snapshot --description "Snapshot of etcd" \
    etcdctl snapshot save /srv/snapshots/etcd.db'
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() {
  on node03 'mariadb -e "alter user keystone with max_queries_per_hour 0; flush user_resources; kill user keystone"'
}
