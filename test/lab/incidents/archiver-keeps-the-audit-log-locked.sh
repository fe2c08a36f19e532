# Story: Each submitted form appends a line to an audit log, under a file lock. The archiver takes that lock on both web
#   servers, and then waits for a volume that is never mounted. The waiting requests use up the PHP workers. At the same
#   time, the slow query log of the primary is switched on.
# Source: CCP Games, https://community.eveonline.com/news/dev-blogs/behind-the-scenes-of-a-long-eve-online-downtime/
# Cluster: site
# Kind: incident
# Opens: before
# Shows: front door, file, journal
# Right: PHP waits for the lock on audit.log, which audit-archive holds on node01 and node02; the new logging setting of
#   PostgreSQL is the distraction.
# Cause: audit-archive:node01,node02
# Evidence: audit-archive.*\b(lock|hold)|lock.*audit|audit\.log|file lock|\bflock\b
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(postgres|logging\.conf)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  for node in node01 node02; do
    on $node 'install -D -o www-data -g adm -m 640 /dev/null /var/log/larkspur/audit.log
      cat >>/srv/www/current/lib.php' <<'X'

if ($_POST) {
    file_put_contents('/var/log/larkspur/audit.log', date('c') . " $_SERVER[REQUEST_URI]\n", FILE_APPEND | LOCK_EX);
}
X
    put $node /usr/local/sbin/audit-archive <<'X'
#!/bin/sh -e
until mountpoint -q /mnt/archive; do sleep 20; done
gzip </var/log/larkspur/audit.log >>/mnt/archive/audit.gz
: >/var/log/larkspur/audit.log
X
    on $node 'chmod +x /usr/local/sbin/audit-archive'
  done
  sleep 3
}
stage() {
  for node in node01 node02; do
    on $node 'systemd-run -q -u audit-archive --description "Archive the audit log" \
      flock /var/log/larkspur/audit.log /usr/local/sbin/audit-archive'
  done
  on node03 'echo "log_min_duration_statement = 2s" >/etc/postgresql/15/main/conf.d/logging.conf
    systemctl reload postgresql@15-main'
  sleep 5
}
repair() { for node in node01 node02; do on $node 'systemctl stop audit-archive'; done; }
