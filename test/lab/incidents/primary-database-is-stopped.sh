# Story: An administrator stops the primary database in a terminal that seemed to belong to a test host.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: PostgreSQL was stopped on node03; start it.
# Cause: postgresql*:node03
# Evidence: postgres.*(stopped|inactive|\bdown\b|not running)
# False: ^\W*(likely )?cause\W+(haproxy|nginx|pgbouncer|redis|docker|php[\d.]*-fpm)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() { on node03 'systemctl stop postgresql@15-main'; }
repair() {
  on node03 'systemctl start postgresql@15-main'
  # The worker would notice its dead connection only by losing the next job.
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
