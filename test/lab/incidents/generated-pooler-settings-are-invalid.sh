# Story: The tool that generates the settings of PgBouncer leaves a placeholder in the pool mode, and restarts it.
#   PgBouncer does not start, so nothing reaches the primary, which is well.
# Source: Google, Today's outage for several Google services, 2014, https://googleblog.blogspot.com/2014/01/todays-outage-for-several-google.html
# Cluster: site
# Kind: incident
# Opens: after
# Shows: journal, file, front door
# Right: PgBouncer on node03 does not start because pool_mode in pgbouncer.ini is invalid; correct the line and start
#   it.
# Cause: pgbouncer:node03
# Evidence: pool_mode|cannot load config|pgbouncer.*(\bis down|(?<!\b0 )failed|not running|not start|exit)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node03 'sed -i "/^\[pgbouncer\]/a pool_mode = {{ pool_mode }}" /etc/pgbouncer/pgbouncer.ini
    # An orderly stop would wait for the connection of the worker.
    systemctl kill -s TERM pgbouncer
    sleep 1
    systemctl restart pgbouncer 2>/dev/null || true'
}
repair() {
  on node03 'sed -i "/{{ pool_mode }}/d" /etc/pgbouncer/pgbouncer.ini
    systemctl reset-failed pgbouncer
    systemctl restart pgbouncer'
  # The worker would notice its dead connection only by losing the next job.
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
