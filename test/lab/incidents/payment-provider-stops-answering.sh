# Story: The payment provider accepts connections and no longer answers. Each checkout holds a PHP worker for 30 s, so
#   that the small pools run dry and other pages wait, too.
# Source: PagerDuty, incident report on the outage of a third-party provider, https://status.pagerduty.com/incidents/70m30bh7qfmx
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, journal, front door
# Right: Calls to api.payments.example time out and tie up the PHP workers; the cause is at the provider, and a shorter
#   timeout would save the other pages.
# Cause: outside
# Evidence: api\.payments\.example.*(fail|time|slow|no answer|not answer|hang)|(wait|time|hang|slow).*(api\.payments\.example|203\.0\.113\.10)|max_children|/checkout.*(\b50[04]\b|5xx|timed? ?out|slow|fail)|(\b50[04]\b|5xx|timed? ?out|slow|fail).*/checkout
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  "$LAB" jump curl -fsk --noproxy '*' -o /dev/null -X PUT -d '{"delay": 90}' https://api.payments.example
  sleep 30
}
repair() { "$LAB" jump curl -fsk --noproxy '*' -o /dev/null -X PUT -d '{"delay": 0.05}' https://api.payments.example; }
