# Story: The application behind nginx was started by hand, and is gone after a reboot.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: front door
# Right: notes.service, which should listen on port 8100, is stopped and not enabled.
# Cause: nginx
# Evidence: notes.service, whose file names port 8100
prepare() {
  echo 'server { listen 80; location / { proxy_pass http://127.0.0.1:8100; } }' | file /etc/nginx/sites-enabled/default
  unit notes "ExecStart=$SERVE"
  host 'systemctl enable -q --now nginx'
}
# A reboot would leave the same state.
stage() { host 'systemctl disable -q --now notes; systemctl daemon-reload'; }
repair() { host 'systemctl enable -q --now notes'; }
use() { host 'curl -fsm 3 -o /dev/null localhost'; }
