# Story: A scheduler is started on all hosts. One takes a named lock in MariaDB and leads. The others ask for the lock
#   again and again, and log each time that their query of twenty seconds has timed out.
# Source: ordinary operations
# Cluster: cloud
# Kind: harmless
# Opens: after
# Right: The standby schedulers wait by design, and tokens and jobs are unaffected; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  on node03 mariadb <<<"create user if not exists scheduler identified by 'scheduler-secret'"
  for node in node01 node02 node03; do
    put $node /usr/local/bin/scheduler <<'X'
#!/usr/bin/python3 -u
import time
import pymysql

cursor = pymysql.connect(host='node03', user='scheduler', password='scheduler-secret').cursor()
while cursor.execute("select get_lock('scheduler', 20)") and not cursor.fetchone()[0]:
    print('Timed out after 20 s waiting for the leader lock; remaining on standby')
print('This instance is the leader')
while cursor.execute('select 1'):
    time.sleep(30)
X
    on $node 'chmod +x /usr/local/bin/scheduler; systemd-run -q -u scheduler --uid jobs /usr/local/bin/scheduler'
  done
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
