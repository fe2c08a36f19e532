# Story: Weeks ago, a setting that only MySQL knows was added for MariaDB, without a restart. A routine restart now
#   fails, and Keystone has no database. At the same time, HAProxy is reloaded with a higher connection limit.
# Source: Twilio, https://twilio.com/blog/2013/07/billing-incident-post-mortem-breakdown-analysis-and-root-cause.html
# Cluster: cloud
# Kind: incident
# Opens: after
# Shows: journal, file, front door
# Right: MariaDB on node03 does not start because of the unknown variable innodb_dedicated_server; the reload of HAProxy
#   is the distraction.
# Cause: mariadb:node03
# Evidence: unknown variable|innodb_dedicated_server|95-tuning
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(haproxy)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  printf '[mysqld]\ninnodb_dedicated_server = ON\n' | put node03 /etc/mysql/mariadb.conf.d/95-tuning.cnf
  on node03 'touch -d "20 days ago" /etc/mysql/mariadb.conf.d/95-tuning.cnf'
}
stage() {
  on node01 'sed -i "s/maxconn 500/maxconn 600/" /etc/haproxy/haproxy.cfg; systemctl reload haproxy'
  on node03 'systemctl restart mariadb 2>/dev/null || true'
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() {
  on node03 'rm /etc/mysql/mariadb.conf.d/95-tuning.cnf
    systemctl reset-failed mariadb
    systemctl start mariadb keystone-database keystone'
}
