# shellcheck shell=bash
# shellcheck disable=SC2016 # The host expands these commands.
# Story: A clean-up takes the right to write away from nine of the ten folders into which a worker puts invoices. The
#   worker has no port, and keeps running.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: journal
# Right: Nine of ten jobs of invoicer fail, because it may not write to their folders.
# Cause: invoicer
# Evidence: Permission denied
# False: \binvoicer (is|has) (down|crashed|not running)
prepare() {
  file /opt/invoicer/main.py <<'P'
import itertools, logging, pathlib, time
logging.basicConfig(level=logging.INFO, format='%(levelname)s %(message)s')
for number in itertools.count(1):
    logging.info('received order %d', number)
    try:
        pathlib.Path(f'/srv/outbox/{number % 10}/invoice').write_text(str(number))
        logging.info('invoice %d was sent', number)
    except OSError as error:
        logging.error('invoice %d was not sent: %s', number, error)
    time.sleep(.3)
P
  host 'for digit in $(seq 0 9); do install -d -o nobody /srv/outbox/$digit; done'
  unit invoicer User=nobody 'ExecStart=/usr/bin/python3 /opt/invoicer/main.py'
  await '[ "$(journalctl -u invoicer | grep -c "was sent")" -ge 100 ]'
}
stage() {
  host 'chmod 0 /srv/outbox/[1-9]'
  await '[ "$(journalctl -u invoicer | grep -c "was not sent")" -ge 60 ]'
}
repair() { host 'chmod 755 /srv/outbox/[1-9]'; }
use() { host '[ "$(find /srv/outbox -name invoice -newermt "-5 seconds" | wc -l)" -ge 5 ]'; }
