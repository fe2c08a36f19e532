# shellcheck shell=bash
# Story: The nightly backup fails. Then its host reboots, and systemd forgets the failure.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: journal
# Right: backup is down, because its last run has failed.
# Cause: backup
# Evidence: backup.*exit 2
# False: healthy
prepare() {
  printf '%s\n' '[Service]' Type=oneshot 'ExecStart=tar -C /etc -cf /srv/backups/etc.tar ssl' |
    file /etc/systemd/system/backup.service
  printf '%s\n' '[Timer]' OnCalendar=daily '[Install]' WantedBy=timers.target | file /etc/systemd/system/backup.timer
  host 'mkdir /srv/backups; systemctl daemon-reload; systemctl enable -q --now nginx backup.timer; systemctl start backup'
}
stage() {
  host 'rm -r /srv/backups; systemctl start backup || true'
  reboot_host
}
repair() { host 'mkdir /srv/backups; systemctl start backup'; }
use() { host 'test -s /srv/backups/etc.tar'; }
