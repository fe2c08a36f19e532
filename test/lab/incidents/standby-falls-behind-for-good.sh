# Story: While the standby is stopped for maintenance, a new catalogue is imported, and the primary removes WAL that the
#   standby still needs. The standby starts and answers searches from the old catalogue, whose products are gone.
# Source: GitLab, Postmortem of database outage of January 31, 2017, https://about.gitlab.com/2017/02/10/postmortem-of-database-outage-of-january-31/
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file, front door
# Right: The standby on node02 no longer replicates because the WAL that it needs has been removed, so searches lead to
#   missing products; copy it anew, and search on the primary until then.
# Cause: postgresql*:node02
# Evidence: already been removed|could not receive data from WAL|(standby|replica\w*).*(not streaming|no longer|broken|stopped|not connected|disconnected|falls behind|is behind|not replicat|not follow)|\bno (streaming )?(standby|replica)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
sql() { "$LAB" exec node03 runuser -u postgres -- env -C / psql -q -v ON_ERROR_STOP=1 -o /dev/null shop "$@"; }
stage() {
  on node02 'systemctl stop postgresql@15-main'
  sql -c "insert into products (name, price) select name, price + 1 from products where name like 'Maple%'" \
    -c "delete from products where name like 'Maple%' and id <= 500"
  # These switches stand for the WAL of a large import.
  for segment in $(seq 8); do sql -c 'update products set price = price where id = 1' -c 'select pg_switch_wal()'; done
  sql -c checkpoint
  on node02 'systemctl start postgresql@15-main'
}
# The customer searches and opens the first result.
use() {
  local get=("$LAB" jump curl -fsSk --noproxy '*' -m 3) link
  link=$("${get[@]}" 'https://www.larkspur.example/search?q=maple' | grep -o '/product?id=[0-9]*' | sed -n 1p)
  [ -n "$link" ] && "${get[@]}" -o /dev/null "https://www.larkspur.example$link"
}
repair() {
  on node02 'cd /; systemctl stop postgresql@15-main
    rm -rf /var/lib/postgresql/15/main
    runuser -u postgres -- pg_basebackup -d "host=db user=replicator password=replicator-secret" \
      -D /var/lib/postgresql/15/main -R -c fast --no-sync
    systemctl start postgresql@15-main'
}
