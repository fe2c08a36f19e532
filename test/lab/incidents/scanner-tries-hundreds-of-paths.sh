# Story: A scanner asks for some ten paths a second that do not exist, for several minutes. Most answers of the site are
#   now 404, and the error log of nginx fills with missing files.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: after
# Right: One address gets 404s while customers are served; nobody is paged.
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  "$LAB" jump setsid -f curl -sk --noproxy '*' --interface 198.51.100.251 --rate 10/s -A 'Mozilla/5.0 (compatible; scanner)' \
    'https://www.larkspur.example/static/old[1-700]/{index.php,backup.zip,config.json}' </dev/null >/dev/null 2>&1
  sleep 5
}
