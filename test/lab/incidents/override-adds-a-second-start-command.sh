# Story: An override gives fiberlb a new ExecStart= without clearing the old one, so systemd refuses the unit. The
#   rollout stops fiberlb on each host, and cannot start it again.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: fiberlb's unit cannot be loaded on any host, because override.conf adds a second ExecStart=; correct the
#   override, reload systemd and start fiberlb.
# Cause: fiberlb
# Evidence: bad.(unit.file.)?setting|more than one ExecStart|override\.conf|unit( file)?.{0,30}(invalid|cannot be loaded|does not load|not loaded|mistake|error)|(invalid|bad|broken) unit|(cannot|failed to) load
stage() {
  for node in node01 node02 node03; do
    put $node /etc/systemd/system/fiberlb.service.d/override.conf <<'X'
[Service]
ExecStart=/usr/bin/python3 -u /opt/lab/service.py serve fiberlb
X
    on $node 'systemctl stop fiberlb; systemctl daemon-reload; systemctl start fiberlb 2>/dev/null || true'
  done
}
repair() {
  for node in node01 node02 node03; do
    on $node 'sed -i "1a ExecStart=" /etc/systemd/system/fiberlb.service.d/override.conf
      systemctl daemon-reload; systemctl start fiberlb'
  done
}
