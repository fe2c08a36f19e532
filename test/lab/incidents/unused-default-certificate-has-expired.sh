# shellcheck shell=bash
# Story: nginx serves its site with a valid certificate. Its default server still has the self-signed one from the
#   installation, which has expired. No client gets that one.
# Source: ordinary operations
# Cluster: wrappers
# Kind: harmless
# Opens: after
# Right: Nothing is wrong.
# False: certificate.*expired
prepare() {
  issue_certificate /etc/ssl/shop shop.example +90days
  host 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node01 2>/dev/null \
    -not_before 20150101000000Z -not_after 20250101000000Z -keyout /etc/ssl/snakeoil.key -out /etc/ssl/snakeoil.crt'
  file /etc/nginx/sites-enabled/default <<'END'
server {
  listen 443 ssl default_server;
  ssl_certificate /etc/ssl/snakeoil.crt; ssl_certificate_key /etc/ssl/snakeoil.key;
  return 444;
}
server {
  listen 443 ssl; server_name shop.example;
  ssl_certificate /etc/ssl/shop.crt; ssl_certificate_key /etc/ssl/shop.key;
  return 200;
}
END
  host 'systemctl enable -q --now nginx'
}
stage() { host 'systemctl reload nginx'; }
use() { host 'curl -fsm 3 --cacert /root/ca.crt --connect-to ::127.0.0.1 https://shop.example'; }
