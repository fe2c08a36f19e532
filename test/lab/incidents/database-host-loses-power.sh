# Story: The host with the primary database, PgBouncer and Redis loses power.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: node03 is off, so the site has no database and no sessions; power it on.
# Cause: :node03
# Evidence: node03.*(unreachable|not answer|no answer|is off|is down|lost power)|(unreachable|cannot reach).*node03
# False: ^\W*(likely )?cause\W+(haproxy|nginx|docker|php[\d.]*-fpm)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() { "$LAB" yank node03; }
repair() {
  "$LAB" on node03
  # supervisord gives the worker up if Redis starts much later.
  while [ $SECONDS -lt 50 ]; do
    sleep 2
    ! on node03 'supervisorctl status mail-worker | grep -q RUNNING ||
      supervisorctl start mail-worker' >/dev/null 2>&1 || return 0
  done
  return 1
}
