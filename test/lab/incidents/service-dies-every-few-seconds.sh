# shellcheck shell=bash
# Story: A new release of a service dies 3 s after each start, and systemd restarts it each time.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: journal
# Right: notes is in a restart loop, because it loses its lease.
# Cause: notes
# Evidence: lease has expired
prepare() {
  file /opt/notes.py <<'X'
import http.server, os, sys, threading

def die():
    print('ERROR: the lease has expired', file=sys.stderr, flush=True)
    os._exit(1)

if os.path.exists('/etc/notes.lease'):
    threading.Timer(3, die).start()
http.server.test(http.server.SimpleHTTPRequestHandler, port=8100, bind='0.0.0.0')
X
  unit notes 'ExecStart=/usr/bin/python3 /opt/notes.py' WorkingDirectory=/var/www/html Restart=always RestartSec=1
}
stage() {
  host 'touch /etc/notes.lease; systemctl restart notes'
  sleep 35
}
repair() { host 'rm /etc/notes.lease; systemctl restart notes'; }
