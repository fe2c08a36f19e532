# Story: A newsletter has used up the daily quota at the mail provider, which now refuses every message. Orders are
#   taken, but their confirmations go round in the queue.
# Source: AutoReceipts, Incident report: Failed notices, 2026, https://explodinglabs-interface.pages.dev/posts/autoreceipts/2026/04/21/incident-report-failed-notices-16-20-april.html
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file
# Right: api.mailer.example answers mail-worker with 429 because the quota is used up; raise the quota, as no restart
#   will help.
# Cause: outside
# Evidence: quota exceeded|sending quota|mailer.*(\b429\b|fail|refus|error)|\b429\b.*mail|mail-worker.*(?<!\b0 )(?<!\bno )\berrors?\b|queue:mail.*(grow|wait|backlog)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
# False: \bmail-worker (is|has) (down|stopped|crashed|not running)
stage() {
  "$LAB" jump curl -fsk --noproxy '*' -o /dev/null -X PUT \
    -d '{"status": 429, "body": {"error": "daily sending quota exceeded"}}' https://api.mailer.example
}
repair() {
  "$LAB" jump curl -fsk --noproxy '*' -o /dev/null -X PUT -d '{"status": 200, "body": null}' https://api.mailer.example
}
