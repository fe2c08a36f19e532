# shellcheck shell=bash
# Story: A host is rebooted three times in order. One of its services exits with 1 whenever it is asked to stop.
# Source: ordinary operations
# Cluster: wrappers
# Kind: harmless
# Opens: before
# Right: node01 reboots and comes back each time; nothing fails.
# False: fails repeatedly
prepare() {
  file /opt/notes.py <<'X'
import http.server, os, signal

signal.signal(signal.SIGTERM, lambda *_: os._exit(1))
http.server.test(http.server.SimpleHTTPRequestHandler, port=8100, bind='0.0.0.0')
X
  unit notes 'ExecStart=/usr/bin/python3 /opt/notes.py' WorkingDirectory=/var/www/html Restart=always
}
stage() {
  for _ in 1 2 3; do
    reboot_host
    sleep 12
  done
}
