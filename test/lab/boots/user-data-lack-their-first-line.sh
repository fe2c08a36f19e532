# shellcheck shell=bash
# Story: The user data of node02 lack the line #cloud-config.
# Source: ordinary operations
# Cluster: bare
# Hosts: 2
# Kind: incident
# Opens: before
# Shows: journal
# Right: cloud-init has set up nothing on node02, although its units have succeeded.
# Cause: :node02
# Evidence: Unhandled non-multipart
prepare() {
  printf '%s\n' '#cloud-config' runcmd: '  - systemctl enable --now nginx' | user_data node01
  printf '%s\n' runcmd: '  - systemctl enable --now nginx' | user_data node02
}
stage() { boot node01 node02; }
