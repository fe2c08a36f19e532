# Story: Redis is stopped for some seconds of maintenance. The mail worker exits, fails to start several times, and
#   supervisord gives it up. Redis returns and orders are taken, but no confirmation is mailed.
# Source: Redash, issue 5828, Workers in FATAL state after redis connection drops out, 2022, https://github.com/getredash/redash/issues/5828
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file, journal
# Right: mail-worker on node03 is FATAL in supervisord and the queue of mails grows; start it with supervisorctl, since
#   Redis is back.
# Cause: supervisor:node03
# Evidence: mail-worker.*(fatal|gave up|given up|not running|\bdown\b|stopped|exited|is gone|missing)|(gave up|fatal|gone|missing).*(mail-worker|worker\.php)|queue:mail.*(grow|wait|backlog)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|docker)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node03 'systemctl stop redis-server
    for second in $(seq 40); do
      ! supervisorctl status mail-worker | grep -q FATAL || break
      sleep 1
    done
    systemctl start redis-server'
}
repair() { on node03 'supervisorctl start mail-worker >/dev/null'; }
