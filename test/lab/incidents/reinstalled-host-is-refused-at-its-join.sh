# Story: node03 is reinstalled from an image with an old join token, so its step that joins FlareDB is refused.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal
# Right: flaredb-cluster-join fails on the reinstalled node03, because its join token has expired; renew the token and
#   run the step again.
# Cause: flaredb-cluster-join:node03
# Evidence: token|\b403\b
stage() { "$LAB" firstboot node03 fail flaredb-cluster-join 'HTTP 403: the join token has expired'; }
repair() {
  "$LAB" clear node03
  on node03 'systemctl reset-failed; systemctl restart flaredb-cluster-join'
}
