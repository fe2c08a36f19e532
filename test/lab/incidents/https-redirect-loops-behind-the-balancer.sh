# Story: After a security review, the application sends every request that is not HTTPS to HTTPS. TLS ends at HAProxy,
#   so every page redirects to itself. The health check is answered before that rule.
# Source: Snakken, The five minutes snakken.app redirected to itself, 2026, https://engineering.snakken.app/posts/the-five-minutes-snakken-app-redirected-to-itself/
# Cluster: site
# Kind: incident
# Opens: after
# Shows: front door, file, journal
# Right: Every page answers with a 301 to itself since the last release; roll it back or let it read X-Forwarded-Proto.
# Cause: php8.2-fpm:node01,node02
# Evidence: redirect.*(loop|itself|circle|endless)|(loop|too many|endless).*redirect|\b([5-9]\d|100) ?%.*(\b301\b|3xx|redirect)|(\b301\b|3xx|redirect)\D{0,20}\b([5-9]\d|100) ?%|\b(all|every|most|only)\b.*(\b301\b|3xx|redirect)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'cd /srv/www; cp -a releases/1 releases/2; cat >>releases/2/lib.php; ln -sfn releases/2 current' <<'X'

if (PHP_SAPI !== 'cli' && $_SERVER['REQUEST_URI'] !== '/health' && empty($_SERVER['HTTPS'])) {
    header("Location: https://www.larkspur.example$_SERVER[REQUEST_URI]", true, 301);
    exit;
}
X
  done
}
repair() { for node in node01 node02; do on $node 'ln -sfn releases/1 /srv/www/current'; done; }
