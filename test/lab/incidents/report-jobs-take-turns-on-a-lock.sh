# Story: Six monthly reports start together, and take turns by an advisory lock in the primary. Their sessions wait for
#   minutes, and PostgreSQL logs the waits. No page needs that lock.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: before
# Right: The reports wait only for each other, and customers are served; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
prepare() {
  on node03 'echo "log_lock_waits = on" >/etc/postgresql/15/main/conf.d/locks.conf; systemctl reload postgresql@15-main'
}
stage() {
  for region in north south east west centre abroad; do
    on node03 "systemd-run -q -u report-$region --uid postgres --description 'Monthly report' psql -Atq shop \
      -c 'select pg_advisory_lock(42)' -c 'select sum(total) from orders' -c '\! sleep 70'"
  done
  sleep 3
}
