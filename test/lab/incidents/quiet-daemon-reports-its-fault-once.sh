# shellcheck shell=bash
# Story: A cleanup deletes the marker of a folder. The daemon that mirrors the folder says so once, and then does
#   nothing, although it keeps running.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Right: mirror has stopped because /srv/contracts/.marker is missing.
# Cause: mirror
# Evidence: marker is missing
prepare() {
  file /opt/mirror/main.py <<'P'
import logging, pathlib, shutil, time
logging.basicConfig(level=logging.INFO, format='%(levelname)s %(message)s')
source, is_stopped = pathlib.Path('/srv/contracts'), False
logging.info('watching %s', source)
while True:
    has_marker = (source / '.marker').exists()
    if has_marker:
        shutil.copytree(source, '/srv/mirror', dirs_exist_ok=True)
    if has_marker and is_stopped:
        logging.info('scan of %s is done', source)
    if not has_marker and not is_stopped:
        logging.error('stopping the folder %s: its marker is missing', source)
    is_stopped = not has_marker
    time.sleep(.3)
P
  host 'mkdir -p /srv/contracts; touch /srv/contracts/.marker'
  unit mirror 'ExecStart=/usr/bin/python3 /opt/mirror/main.py'
  await "ps -o etimes= -p \$(systemctl show -P MainPID mirror) | awk '{ exit \$1 < 50 }'"
}
stage() { host 'rm /srv/contracts/.marker'; }
repair() { host 'touch /srv/contracts/.marker'; }
use() {
  local text=$RANDOM
  host "echo $text >/srv/contracts/latest; sleep 1; grep -qx $text /srv/mirror/latest"
}
