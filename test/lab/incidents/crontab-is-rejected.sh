# shellcheck shell=bash
# Story: A deployment installs a crontab that its group may write to. cron ignores the file.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Right: cron rejects /etc/cron.d/report because of its mode.
# Cause: :node01
# Evidence: cron.d/report.*insecure mode
# False: healthy
prepare() { host 'systemctl enable -q --now nginx cron'; }
stage() {
  echo '0 3 * * * root /usr/local/bin/report' | file /etc/cron.d/report 664
  host 'systemctl restart cron'
  await 'journalctl -u cron | grep -q INSECURE'
}
repair() { host 'chmod 644 /etc/cron.d/report; systemctl restart cron'; }
use() { host '! find /etc/cron.d -type f -perm /022 | grep -q .'; }
