# Story: Pacemaker is put in maintenance mode for a network change. The change removes the shared address from its
#   interface, and nobody ends the maintenance. All services keep running.
# Source: ordinary operations
# Cluster: archive
# Kind: incident
# Opens: before
# Shows: front door
# Right: No host has the shared address 10.77.0.100, and Pacemaker does not restore it in maintenance mode; end that mode.
# Cause: pacemaker :node01,node02
# Evidence: 10\.77\.0\.100|(shared|virtual|floating|service) (address|IP)|\bVIP\b|maintenance.mode|unmanaged
stage() {
  on node03 'crm_attribute -n maintenance-mode -v true'
  sleep 5
  for node in node01 node02; do on $node 'ip address del 10.77.0.100/24 dev host0 2>/dev/null || true'; done
}
repair() { on node03 'crm_attribute -n maintenance-mode -v false'; }
