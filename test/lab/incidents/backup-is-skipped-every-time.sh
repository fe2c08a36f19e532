# shellcheck shell=bash
# Story: The disk for the backup is no longer mounted, so a condition skips each run of its timer.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Right: backup is skipped every time, because /mnt/usb is not mounted.
# Cause: backup :node01
# Evidence: ConditionPathIsMountPoint=/mnt/usb
# False: healthy
prepare() {
  printf '%s\n' '[Unit]' ConditionPathIsMountPoint=/mnt/usb '[Service]' Type=oneshot 'ExecStart=cp /etc/hostname /mnt/usb' |
    file /etc/systemd/system/backup.service
  printf '%s\n' '[Timer]' 'OnCalendar=*:*:0/5' AccuracySec=1 '[Install]' WantedBy=timers.target |
    file /etc/systemd/system/backup.timer
  host 'mkdir -p /mnt/usb; mount -t tmpfs usb /mnt/usb; systemctl daemon-reload
    systemctl enable -q --now nginx backup.timer; systemctl start backup'
}
stage() {
  host 'umount /mnt/usb'
  await 'journalctl -u backup.service | grep -c skipped | grep -qvx "[01]"'
}
repair() { host 'mount -t tmpfs usb /mnt/usb; systemctl start backup'; }
use() { host 'test -s /mnt/usb/hostname'; }
