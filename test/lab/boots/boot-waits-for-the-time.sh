# Story: A service is ordered after time-sync.target, and no time server answers.
# Source: a public report.
# Cluster: bare
# Hosts: 1
# Kind: incident
# Opens: before
# Shows: journal
# Right: ledger has not started, because chrony-wait holds up time-sync.target: no time server answers.
# Cause: :node01 chrony-wait chrony
# Evidence: no time server answers
prepare() {
  enable node01 chrony chrony-wait nginx
  echo 'server 10.77.0.99 iburst' | place node01 /etc/chrony/chrony.conf
  echo DAEMON_OPTS=-x | place node01 /etc/default/chrony
  printf '%s\n' '[Unit]' ConditionCapability= ConditionVirtualization= |
    place node01 /etc/systemd/system/chrony.service.d/lab.conf
  unit node01 ledger 'ExecStart=/bin/sleep 1d' '[Unit]' Wants=time-sync.target After=time-sync.target
}
stage() { boot node01; }
