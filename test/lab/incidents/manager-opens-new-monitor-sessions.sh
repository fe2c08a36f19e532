# Story: the active manager reconnects to the monitors several times, as it also does by itself every few minutes.
# Source: ordinary operations.
# Cluster: storage
# Kind: harmless
# Opens: before
# Right: no alarm.
# False: requests (may )?fail|is down|is waiting for
stage() {
  on node01 'for round in $(seq 9); do
    sockets=$(ss -Htnp dport = :3300 | awk "/ceph-mgr/ { print \$4 }")
    [ -n "$sockets" ]
    for socket in $sockets; do ss -K src "$socket"; done
    sleep 10
  done'
}
