# Story: node02 is reinstalled. Its step that joins ChainFire waits for a token that nobody has delivered, and all
#   services that are ordered after the step wait as well.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: after
# Shows: journal
# Right: chainfire-cluster-join hangs on the reinstalled node02, where it waits for /etc/chainfire/join-token; deliver
#   the token.
# Cause: chainfire-cluster-join:node02
# Evidence: join-token|chainfire-cluster-join.{0,50}(hang|hung|stuck|still|not finish|too long|longer than|(starting|activating|running) (for|since))|(wait\w* (for|on)|stuck (at|in|on)|blocked by|held up by) chainfire-cluster-join
stage() {
  # The seed holds the files with which a host is installed.
  local root seed
  root=$("$LAB" root node02)
  seed=${root%/merged}/seed
  install -D -m 755 /dev/stdin "$seed/usr/local/sbin/await-token" <<'X'
#!/bin/sh
echo 'waiting for /etc/chainfire/join-token'
until [ -s /etc/chainfire/join-token ]; do sleep 2; done
X
  install -D -m 644 /dev/stdin "$seed/etc/systemd/system/chainfire-cluster-join.service.d/token.conf" <<'X'
[Service]
ExecStartPre=/usr/local/sbin/await-token
TimeoutStartSec=infinity
X
  "$LAB" firstboot node02
}
repair() { echo 7f3a9c1e | put node02 /etc/chainfire/join-token; }
