# Story: A review of database rights takes the table of customers away from the account of the application. Browsing
#   works, and nobody can log in. At the same time, the rotation of logs fails on node02 because of a duplicate entry.
# Source: Salesforce, policy change of September 2023, https://help.salesforce.com/s/articleView?id=000396429&type=1
# Cluster: site
# Kind: incident
# Opens: before
# Shows: front door, file
# Right: The role shop may no longer read the table customers in PostgreSQL on node03; the failed logrotate on node02 is
#   the distraction.
# Cause: postgresql*:node03
# Distraction: logrotate
# Evidence: permission denied for table|insufficient privilege
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(logrotate)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node02 'cp /etc/logrotate.d/nginx /etc/logrotate.d/nginx-site; systemctl start logrotate 2>/dev/null || true'
  on node03 'cd /; runuser -u postgres -- psql -q shop -c "revoke all on customers from shop"'
}
repair() { on node03 'cd /; runuser -u postgres -- psql -q shop -c "grant all on customers to shop"'; }
