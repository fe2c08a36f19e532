# Story: A new memory guard has its limit in the wrong unit, and kills Redis at every check. systemd restarts Redis
#   after 5 s, and it then serves for about 15 s.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: Redis on node03 is in a crash loop because memory-guard kills it; stop the guard.
# Cause: redis-server:node03 memory-guard:node03
# Evidence: redis.*(kill|crash|restart|signal)
# False: ^\W*(likely )?cause\W+(haproxy|nginx|postgres(ql)?|pgbouncer|docker|php[\d.]*-fpm)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  printf '[Service]\nRestart=always\nRestartSec=5\n' | put node03 /etc/systemd/system/redis-server.service.d/pause.conf
  put node03 /usr/local/sbin/memory-guard <<'X'
#!/bin/sh
while :; do
  pid=$(systemctl show -P MainPID redis-server)
  if [ "$pid" -gt 0 ] && [ "$(ps -o rss= -p "$pid")" -gt 512 ]; then kill -KILL "$pid"; fi
  sleep 20
done
X
  # The further retries let the worker survive each gap.
  on node03 'chmod +x /usr/local/sbin/memory-guard
    systemctl daemon-reload
    echo startretries=20 >>/etc/supervisor/conf.d/mail-worker.conf
    supervisorctl update >/dev/null'
  sleep 3
}
stage() { on node03 'systemd-run -q -u memory-guard --description "Memory guard" /usr/local/sbin/memory-guard'; }
repair() { on node03 'systemctl stop memory-guard; systemctl start redis-server'; }
