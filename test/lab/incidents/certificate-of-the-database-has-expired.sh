# shellcheck shell=bash
# Story: The clients of PostgreSQL verify its certificate, which comes from a private CA. It has expired before anybody
#   opens the console. The server presents it only to a client that asks for TLS in PostgreSQL's own protocol.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: front door
# Right: The certificate of PostgreSQL has expired, and so has its file; renew it.
# Cause: postgresql*
# Evidence: certificate expired.*5432
install_certificate() {
  issue_certificate /etc/ssl/database node01 "$1"
  host 'chown postgres /etc/ssl/database.key'
}
prepare() {
  install_certificate +30days
  printf '%s\n' 'ssl = on' "ssl_cert_file = '/etc/ssl/database.crt'" "ssl_key_file = '/etc/ssl/database.key'" |
    file /etc/postgresql/17/main/conf.d/tls.conf
  host 'systemctl enable -q --now postgresql; systemctl start postgresql@17-main'
}
stage() {
  install_certificate -1hour
  host 'systemctl reload postgresql@17-main'
}
repair() {
  install_certificate +90days
  host 'systemctl reload postgresql@17-main'
}
use() {
  host 'openssl s_client -starttls postgres -connect 127.0.0.1:5432 -CAfile /root/ca.crt -verify_return_error </dev/null'
}
