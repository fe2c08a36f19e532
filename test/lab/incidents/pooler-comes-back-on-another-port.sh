# Story: A template meant for a second pooler is applied to the first one. PgBouncer restarts on port 6433, while the
#   application still uses 6432.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: PgBouncer on node03 listens on 6433 instead of 6432 since its restart; restore listen_port and restart it.
# Cause: pgbouncer:node03
# Evidence: \b6433\b|listen_port|(another|different|new|other|wrong) port|port (has )?changed|no longer listens
listen_on() {
  on node03 "sed -i 's/^listen_port = .*/listen_port = $1/' /etc/pgbouncer/pgbouncer.ini; systemctl restart pgbouncer"
}
stage() { listen_on 6433; }
repair() {
  listen_on 6432
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
