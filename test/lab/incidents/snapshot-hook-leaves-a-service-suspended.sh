# Story: A snapshot hook suspends plasmavmc with SIGSTOP on every host, and ends before it sends SIGCONT.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: front door
# Right: The main process of plasmavmc is suspended on all hosts; send it SIGCONT.
# Cause: plasmavmc
# Evidence: SIGSTOP|SIGCONT|suspended|frozen|paused|state T\b|stopped by (a )?signal|process.{0,30}\bstopped
signal() { for node in node01 node02 node03; do on $node "kill -$1 \$(systemctl show -P MainPID plasmavmc)"; done; }
stage() { signal STOP; }
repair() { signal CONT; }
