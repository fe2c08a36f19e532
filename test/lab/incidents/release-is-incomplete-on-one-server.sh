# Story: A release is copied by hand, and the copy to node02 misses the shared library. Product pages there call a
#   function that the old library lacks. The health check passes, so every second product page fails.
# Source: Knight Capital, a release that missed one of eight servers, 2012, https://dougseven.com/2014/04/17/knightmare-a-devops-cautionary-tale/
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, journal, front door
# Right: Only node02 fails, on product pages, because its release lacks the function money(); copy lib.php there or take
#   node02 out.
# Cause: php8.2-fpm:node02
# Evidence: undefined function|node02.*/product.*(\b500\b|5xx|fail)|node02.*(\b500\b|5xx).*/product|/product.*(\b500\b|5xx|fail).*node02(?!.*node01)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'cd /srv/www; cp -a releases/1 releases/2
      sed -i "s/\"<p>\$product\[price\] EUR /money(\$product[\"price\"]) . \" /" releases/2/public/index.php'
  done
  on node01 'cat >>/srv/www/releases/2/lib.php' <<'X'

function money(string $amount): string
{
    return number_format((float) $amount, 2) . ' EUR';
}
X
  for node in node01 node02; do on $node 'ln -sfn releases/2 /srv/www/current'; done
}
# The customer looks at several products, and so meets both servers.
use() {
  "$LAB" jump curl -fsSk --fail-early --noproxy '*' -m 3 'https://www.larkspur.example/product?id=[1-8]' >/dev/null
}
repair() {
  on node01 'cat /srv/www/releases/2/lib.php' | put node02 /srv/www/releases/2/lib.php.new
  on node02 'cd /srv/www/releases/2; chmod 644 lib.php.new; mv lib.php.new lib.php'
}
