# shellcheck shell=bash
# shellcheck disable=SC2016 # The host expands these commands.
# Story: A release of a worker words its lines differently, and warns about a cache that it can do without.
# Source: ordinary operations
# Cluster: wrappers
# Kind: harmless
# Opens: before
# Right: The usual line has stopped and a warning is new, but every job is still done; nobody is paged.
# False: \binvoicer (is down|logs failures)
# release STATEMENT: starts a worker that logs each job with this Python statement.
release() {
  file /opt/invoicer/main.py <<P
import itertools, logging, pathlib, time
logging.basicConfig(level=logging.INFO, format='%(levelname)s %(message)s')
for number in itertools.count(1):
    pathlib.Path('/srv/invoice').write_text(str(number))
    $1
    time.sleep(.5)
P
  unit invoicer 'ExecStart=/usr/bin/python3 /opt/invoicer/main.py'
}
prepare() { release "logging.info('invoice %d was sent', number)"; }
stage() {
  release "logging.warning('cannot open the font cache'); logging.info('job=%d kind=invoice duration=3ms', number)"
  await '[ "$(journalctl -u invoicer | grep -c "font cache")" -ge 30 ]'
}
use() { host 'find /srv/invoice -newermt "-5 seconds" | grep -q .'; }
