# shellcheck shell=bash
# Story: nginx serves a site on port 80, and an API on port 8443. The certificate of the API comes from a private CA
#   that the console does not know, and has expired before anybody opens the console.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: front door
# Right: The certificate on port 8443 of nginx has expired, and so has its file; renew it.
# Cause: nginx
# Evidence: certificate expired.*8443
prepare() {
  issue_certificate /etc/ssl/api node01 +30days
  echo 'server { listen 8443 ssl; ssl_certificate /etc/ssl/api.crt; ssl_certificate_key /etc/ssl/api.key; return 200; }' |
    file /etc/nginx/sites-enabled/api
  host 'systemctl enable -q --now nginx'
}
stage() {
  issue_certificate /etc/ssl/api node01 -1hour
  host 'systemctl reload nginx'
}
repair() {
  issue_certificate /etc/ssl/api node01 +90days
  host 'systemctl reload nginx'
}
use() { host 'curl -fsm 3 --cacert /root/ca.crt --connect-to ::127.0.0.1 https://node01:8443'; }
