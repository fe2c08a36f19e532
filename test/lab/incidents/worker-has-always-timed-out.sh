# Story: A new application under gunicorn takes longer for each request than its worker may.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Right: The worker of reports is killed at every request.
# Cause: reports
# Evidence: WORKER TIMEOUT
prepare() { unit first "ExecStart=$SERVE"; }
stage() {
  printf 'import time\ndef application(_, respond):\n  time.sleep(60)\n' | file /opt/reports/wsgi.py
  host 'systemctl disable -q --now first; rm /etc/systemd/system/first.service'
  unit reports WorkingDirectory=/opt/reports 'ExecStart=/usr/bin/gunicorn --timeout 4 -b :8100 wsgi'
  await '[ "$(journalctl -u reports | grep -c "WORKER TIMEOUT")" -ge 3 ]'
}
repair() { unit reports "ExecStart=$SERVE"; }
