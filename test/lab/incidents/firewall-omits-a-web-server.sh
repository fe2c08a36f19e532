# Story: A new firewall on the database host admits only the listed web servers to PgBouncer, and the list lacks node02.
#   The health check needs no database, so node02 stays in service and fails its half of the pages.
# Source: Stack Exchange, Outage post-mortem of August 25th, 2014, https://web.archive.org/web/20201020103424/https://stackstatus.net/post/96025967369/outage-post-mortem-august-25th-2014
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file, journal, front door
# Right: node02 cannot connect to PgBouncer on node03, port 6432, because the new firewall rejects it; PgBouncer is
#   well, so add node02 to the list.
# Cause: nftables:node03 :node03
# Evidence: \b6432\b.*(fail|refus|reject|filter|block|unreach)|(cannot (reach|connect)|not reach|refus|unreach).*(\b6432\b|pgbouncer)|SQLSTATE\[08006\]|nftables.*(start|chang)|(start|chang).*nftables|firewall.*(reject|block|chang)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|postgres(ql)?|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  put node03 /etc/nftables.conf <<'X'
table inet filter {
  chain input {
    type filter hook input priority 0;
    tcp dport 6432 ip saddr != { 127.0.0.1, 10.77.0.11, 10.77.0.13 } reject
  }
}
X
  on node03 'systemctl enable -q --now nftables'
}
# The customer looks at several products, and so meets both servers.
use() {
  "$LAB" jump curl -fsSk --fail-early --noproxy '*' -m 3 'https://www.larkspur.example/product?id=[1-8]' >/dev/null
}
repair() { on node03 'sed -i "s/10.77.0.11,/& 10.77.0.12,/" /etc/nftables.conf; systemctl restart nftables'; }
