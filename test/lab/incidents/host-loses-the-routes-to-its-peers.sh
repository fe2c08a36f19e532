# Story: A routing change cuts node01 off from the other hosts. Operators and clients still reach it, but its consensus
#   stores have no leader, so the clients that are bound to it fail.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: node01 cannot reach node02 and node03, which keep the majority; restore its routes.
# Cause: :node01
# Evidence: partition|isolated|cut off|blackhole|(cannot|can't|does not|do not|no longer) (reach|see)\w* (its |the |any )?(peer|other|node0)|unreachable from|no route|minority
stage() { "$LAB" apart node01; }
use() { "$LAB" jump curl -fsSk --noproxy '*' -m 2 -o /dev/null https://10.77.0.11:2379/health && "$LAB" use; }
repair() { "$LAB" heal node01; }
