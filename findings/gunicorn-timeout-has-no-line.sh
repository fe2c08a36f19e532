#!/usr/bin/env bash
# One would guess: gunicorn's access log has a line for every request, and a request that hangs shows there as an error.
# True: version 20.1.0 writes no line when it ends a worker for its timeout, and the client gets no response. It also writes
# none when the client has left before the answer. The access log of an application that hangs is therefore silent.
# Version 26.2.0 logs the first as 500 (with "None" for the path %(U)s), and the second as 200.
# Seen with: gunicorn 20.1.0 of Debian 12 and 26.2.0 of PyPI, with the sync worker.
set -euo pipefail

folder=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
mkdir -p cache/archives/partial root
apt-get install -qq -y --reinstall --download-only --no-install-recommends -o Debug::NoLocking=1 -o "Dir::Cache=$folder/cache" \
  python3-gunicorn=20.1.0-6+deb12u1 python3-pkg-resources >install.log 2>&1 || { cat install.log >&2; exit 1; }
for package in cache/archives/*.deb; do dpkg -x "$package" root; done
python3 -m pip install -q --target pypi gunicorn==26.2.0 >install.log 2>&1 || { cat install.log >&2; exit 1; }
cat >app.py <<'PYTHON'
import time

def application(request, start):
    time.sleep({'/timeout': 60, '/abandoned': 1.5}.get(request['PATH_INFO'], 0))
    start('200 OK', [('Content-Length', '2')])
    return [b'ok']
PYTHON

# record VERSION MODULES: writes the path and status of each logged request to VERSION.log
record() {
  HOME=$folder PYTHONPATH=$2 python3 -m gunicorn -b 127.0.0.1:19482 --timeout 4 \
    --access-logfile "$1.log" --access-logformat '%(U)s %(s)s' app 2>errors &
  server=$!
  local site=http://127.0.0.1:19482
  curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null "$site/first"
  curl -s --max-time 0.5 -o /dev/null "$site/abandoned" || true
  curl -s -o /dev/null "$site/timeout" || true
  curl -sf -o /dev/null "$site/last"
  kill "$server"
  wait "$server" || true
  echo "gunicorn $1 logs: $(paste -sd, "$1.log")"
}

record 20.1.0 root/usr/lib/python3/dist-packages
record 26.2.0 pypi

[ "$(paste -sd, 20.1.0.log)" = '/first 200,/last 200' ] &&
  [ "$(paste -sd, 26.2.0.log)" = '/first 200,/abandoned 200,None 500,/last 200' ] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
