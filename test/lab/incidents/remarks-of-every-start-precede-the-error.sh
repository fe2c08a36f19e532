# Story: A server is restarted with a newer database schema than it knows. At each start, also at the good ones,
#   systemd remarks on an unset variable and on the unit file, and the server complains about a missing folder.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Right: ledger does not start, because the schema is newer than its release.
# Cause: ledger
# Evidence: schema version 12 is newer
# False: Referenced but unset|plugins\.d|is obsolete
# shellcheck shell=bash
prepare() {
  # journald cannot tell the unit of a process that has already ended, so the script pauses before it exits.
  file /opt/ledger/start 755 <<END
#!/bin/sh
echo 'cannot open /etc/ledger/plugins.d: No such file or directory' >&2
if [ -e /var/lib/ledger-schema-12 ]; then
  echo 'ERROR schema version 12 is newer than this release' >&2
  sleep 1
  exit 1
fi
exec $SERVE
END
  # shellcheck disable=SC2016 # systemd expands the variable.
  unit ledger StandardOutput=syslog 'ExecStart=/opt/ledger/start $EXTRAOPTS'
  await 'curl -fsm 3 localhost:8100'
}
stage() {
  host 'sleep 12; touch /var/lib/ledger-schema-12'
  restart ledger
  has_failed ledger
}
repair() {
  host 'rm /var/lib/ledger-schema-12'
  restart ledger
}
