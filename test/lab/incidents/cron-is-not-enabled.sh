# shellcheck shell=bash
# Story: cron was started by hand and never enabled. After a reboot, no job runs.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: nothing
# Right: The cron job report is overdue, because cron is not running.
# Cause: cron :node01
# Evidence: cron is not running
# False: healthy
prepare() {
  echo '0 3 * * * root /usr/local/bin/report' | file /etc/cron.d/report
  host 'systemctl enable -q --now nginx; systemctl disable -q cron; systemctl start cron'
}
stage() { reboot_host; }
repair() { host 'systemctl enable -q --now cron'; }
use() { host 'systemctl is-active -q cron'; }
