# shellcheck shell=bash
# shellcheck disable=SC2016 # The host expands these commands.
# Story: A courier that was started by hand loses the right to write to its outbox. It is no service, and only its file
#   in /var/log shows that.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: file
# Right: The program that writes /var/log/parcels.log fails every job, because it may not write to its outbox.
# Cause: :node01
# Evidence: Permission denied
# False: healthy
prepare() {
  file /opt/courier/main.py <<'P'
import itertools, logging, pathlib, time
logging.basicConfig(filename='/var/log/parcels.log', level=logging.INFO, format='%(asctime)s %(levelname)s %(message)s')
for number in itertools.count(1):
    try:
        pathlib.Path('/srv/outbox/label').write_text(str(number))
        logging.info('label %d was sent', number)
    except OSError as error:
        logging.error('label %d was not sent: %s', number, error)
    time.sleep(1)
P
  host 'install -d -o nobody /srv/outbox; install -m 644 -o nobody /dev/null /var/log/parcels.log'
  host 'systemctl enable -q --now nginx; systemd-run -q --uid=nobody python3 /opt/courier/main.py'
  await '[ "$(grep -c "was sent" /var/log/parcels.log)" -ge 40 ]'
}
stage() {
  host 'chmod 0 /srv/outbox'
  await '[ "$(grep -c "was not sent" /var/log/parcels.log)" -ge 30 ]'
}
repair() { host 'chmod 755 /srv/outbox'; }
use() { host '[ -n "$(find /srv/outbox -name label -newermt "-3 seconds")" ]'; }
