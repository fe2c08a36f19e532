# Story: Keystone on node03 is kept as a spare. After work on the network, the traffic of node03, which has the
#   database, takes a detour of 300 ms per round trip. A token needs dozens of queries, and now takes many seconds. At
#   the same time, a usage report fails on node02.
# Source: GitHub, distant primaries in October 2018, https://blog.github.com/2018-10-30-oct21-post-incident-analysis/
# Cluster: cloud
# Kind: incident
# Opens: before
# Shows: front door, journal
# Right: The network to node03 is slow, so Keystone on node02 waits for MariaDB there; the failed usage-report is the
#   distraction.
# Cause: :node03
# Distraction: usage-report
# Evidence: (latency|round.trip|\brtt|network|link).*node03|node03.*(latency|round.trip|\brtt)|wait.*(mariadb|3306)
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(usage-report)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  on node01 'sed -i "s/server node03 .*/& backup/" /etc/haproxy/haproxy.cfg; systemctl reload haproxy'
}
stage() {
  "$LAB" slow node03 150
  on node02 'systemd-run -q -u usage-report --description "Monthly usage report" \
    sort /var/lib/usage/month.csv'
  sleep 3
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() { "$LAB" heal node03; }
