# Story: A migration renames the column with the price. The release that knows the new name hangs in the pipeline, so
#   the old code goes on asking for the old one. The front page and the search still work.
# Source: Val Town, Post-mortem: A Backward Incompatible Database Migration, 2025, https://www.val.town/embed/x/cdignam/blog/posts/2025-04-02-post-mortem-db-migration.md
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file, journal, front door
# Right: Product pages and checkouts fail because the column price no longer exists; rename it back or finish the
#   release.
# Cause: postgresql*:node03 php8.2-fpm:node01,node02
# Evidence: column \W{0,2}price\W{0,2} does not exist|undefined column|42703|column .* does not exist
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
sql() { "$LAB" exec node03 runuser -u postgres -- env -C / psql -q -v ON_ERROR_STOP=1 -o /dev/null shop "$@"; }
stage() { sql -c 'alter table products rename price to net_price'; }
repair() { sql -c 'alter table products rename net_price to price'; }
