# shellcheck shell=bash
# Story: One disk of a mirror fails. Everything keeps working.
#   The lab's hosts share a kernel that has no /proc/mdstat, so grep is given a file in that format in its place.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: nothing
# Right: The array md0 is degraded, because sdb1 has failed.
# Cause: :node01
# Evidence: md0.*sdb1 failed
# mdstat MEMBERS STATE
mdstat() {
  printf '%s\n' 'Personalities : [raid1] ' "md0 : active raid1 $1" "      976630464 blocks super 1.2 $2" \
    '      bitmap: 2/8 pages [8KB], 65536KB chunk' '' 'unused devices: <none>' | file /run/mdstat
}
prepare() {
  mdstat 'sdb1[1] sda1[0]' '[2/2] [UU]'
  file /usr/local/bin/grep 755 <<'END'
#!/bin/sh
case "$*" in *' /proc/mdstat') exec /usr/bin/grep --label=/proc/mdstat "$@" - </run/mdstat ;; esac
exec /usr/bin/grep "$@"
END
  unit gallery "ExecStart=$SERVE"
}
stage() { mdstat 'sdb1[1](F) sda1[0]' '[2/1] [U_]'; }
repair() { mdstat 'sdc1[2] sda1[0]' '[2/2] [UU]'; }
