# Story: chainfire is stopped and started again on all hosts for maintenance. The stop also stops flaredb and iam, which
#   require it, and the start does not bring them back.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: flaredb and iam were stopped together with chainfire, and were not started again; start them.
# Cause: flaredb iam
# Evidence: flaredb.*(stopped|inactive|not started|never started)|stopped (along |together )?with chainfire|not (been )?started again
stage() {
  for node in node01 node02 node03; do on $node 'systemctl stop chainfire'; done
  sleep 4
  for node in node01 node02 node03; do on $node 'systemctl start --no-block chainfire'; done
}
repair() {
  for node in node01 node02 node03; do
    on $node 'systemctl start flaredb iam chainfire-cluster-join flaredb-cluster-join iam-initial-setup'
  done
}
