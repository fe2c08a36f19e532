# shellcheck shell=bash
# Story: A generated list of hosts loses the name to which nginx passes its requests. nginx still has the address from
#   its start, so every unit runs and every check passes, but nothing else on the host finds that server.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: nothing
# Right: db.internal does not resolve any more, because dnsmasq has lost its record.
# Cause: :node01 dnsmasq
# Evidence: db\.internal does not resolve
prepare() {
  name_server
  unit gallery "ExecStart=$SERVE"
  echo 'server { listen 80 default_server; location / { proxy_pass http://db.internal:8100; } }' |
    file /etc/nginx/sites-available/default
  host 'systemctl enable -q --now nginx'
}
use() { host 'curl -fsm 3 -o /dev/null db.internal:8100'; }
stage() { host ': >/etc/internal-hosts; systemctl kill -s HUP dnsmasq'; }
repair() { host 'echo 127.0.0.1 db.internal >/etc/internal-hosts; systemctl kill -s HUP dnsmasq'; }
