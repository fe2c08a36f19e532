# Story: lightningstor starts only if its configuration file exists. A rollout renames that file and restarts the
#   service. systemd skips the start, and the restart reports success.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: The start of lightningstor is skipped on all hosts, because ConditionPathExists=/etc/lightningstor/store.conf is
#   not met; restore the file and start the service.
# Cause: lightningstor
# Evidence: condition|store\.conf|skipped
prepare() {
  for node in node01 node02 node03; do
    echo 'replicas = 3' | put $node /etc/lightningstor/store.conf
    printf '[Unit]\nConditionPathExists=/etc/lightningstor/store.conf\n' |
      put $node /etc/systemd/system/lightningstor.service.d/configured.conf
    on $node 'systemctl daemon-reload'
  done
}
stage() {
  for node in node01 node02 node03; do
    on $node 'cd /etc/lightningstor; mv store.conf store.toml; systemctl restart lightningstor'
  done
}
repair() {
  for node in node01 node02 node03; do
    on $node 'cd /etc/lightningstor; mv store.toml store.conf; systemctl start lightningstor'
  done
}
