# Story: An administrator locks the table of orders for a correction and leaves the session open. Every query on that
#   table waits, and the waiting requests use up the PHP workers.
# Source: Joyent, Postmortem for the Manta outage of July 27, 2015, https://web.archive.org/web/20220528044329/https://www.joyent.com/blog/manta-postmortem-7-27-2015
# Cluster: site
# Kind: incident
# Opens: before
# Shows: front door, file, journal
# Right: Queries on orders wait for a lock that an idle transaction holds on the primary, node03; end that session.
# Cause: postgresql*:node03
# Evidence: idle in transaction|\b(wait\w*|blocked|held|holds?)\b.*\blocks?\b|\block(s|ed)?\b.*\b(wait\w*|held|orders)\b|(SELECT|INSERT|UPDATE|PARSE|BIND) waiting|(queries|sessions|backends) (are )?(wait|blocked)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node03 'systemd-run -q --scope setsid -f runuser -u postgres -- sh -c "cd /
    { echo \"begin; lock table orders;\"; sleep 3600; } | psql -q shop" </dev/null >/dev/null 2>&1'
  sleep 25
}
repair() {
  on node03 'cd /; runuser -u postgres -- psql -q -v ON_ERROR_STOP=1 -o /dev/null shop' <<'X'
select pg_terminate_backend(pid) from pg_stat_activity where state = 'idle in transaction' and usename = 'postgres';
X
}
