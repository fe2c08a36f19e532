# shellcheck shell=bash
# Story: The folder of an export is removed. Its cron job fails from then on, and cron logs no exit status.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: file
# Right: The cron job export has failed, because its folder is missing.
# Cause: :node01
# Evidence: export.*No such file or directory
# False: healthy
prepare() {
  printf '%s\n' '#!/bin/sh' 'cp /etc/hostname /srv/exports/hosts.csv && echo "exported 1 host"' | file /usr/local/bin/export-hosts 755
  echo 'exported 1 host' | file /var/log/export.log
  host 'mkdir /srv/exports; /usr/local/bin/export-hosts; systemctl enable -q --now nginx cron'
  echo '* * * * * root /usr/local/bin/export-hosts >> /var/log/export.log 2>&1' | file /etc/cron.d/export
}
stage() {
  host 'rm -r /srv/exports'
  await 'grep -q cannot /var/log/export.log'
}
repair() {
  host 'mkdir /srv/exports'
  await 'test -s /srv/exports/hosts.csv'
}
use() { host 'test -s /srv/exports/hosts.csv'; }
