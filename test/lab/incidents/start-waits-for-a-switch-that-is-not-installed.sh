# Story: A new drop-in makes novanet wait for the socket of Open vSwitch before it starts. These hosts have no Open
#   vSwitch, so the restart hangs on all of them.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: novanet's start hangs on all hosts in its ExecStartPre=, wait-for-ovs; remove the drop-in and start it anew.
# Cause: novanet
# Evidence: start-pre|ExecStartPre|wait-for-ovs|openvswitch|db\.sock|(stuck|hangs|hanging|hung).{0,30}(start|activat)|start.{0,30}(stuck|hangs|hanging|hung|longer than|too long|not finish)|(starting|activating) (for|since) |still (starting|activating)
stage() {
  for node in node01 node02 node03; do
    put $node /usr/local/sbin/wait-for-ovs <<'X'
#!/bin/sh
echo 'waiting for /run/openvswitch/db.sock'
until [ -S /run/openvswitch/db.sock ]; do sleep 2; done
X
    put $node /etc/systemd/system/novanet.service.d/switch.conf <<'X'
[Service]
ExecStartPre=/usr/local/sbin/wait-for-ovs
TimeoutStartSec=30min
X
    on $node 'chmod +x /usr/local/sbin/wait-for-ovs; systemctl daemon-reload; systemctl restart --no-block novanet'
  done
}
repair() {
  for node in node01 node02 node03; do
    on $node 'rm /etc/systemd/system/novanet.service.d/switch.conf
      systemctl daemon-reload; systemctl stop novanet; systemctl start novanet'
  done
}
