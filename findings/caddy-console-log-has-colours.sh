#!/usr/bin/env bash
# One would guess: Caddy colours its log only on a terminal.
# True: with "format console", the level of each access log line has colour codes even in a log file. A search
# for the level between two tabs finds nothing.
# Seen with: Caddy 2.11.2 of conda-forge. Caddy 2.6.2 of Debian 12 also writes the codes to a redirected standard error.
set -euo pipefail
version=2.11.2
type micromamba >/dev/null || { echo 'micromamba is needed: https://mamba.readthedocs.io' >&2; exit 1; }

folder=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
micromamba create -y -p "$folder/env" -c conda-forge "caddy=$version" >install.log 2>&1 || { cat install.log >&2; exit 1; }

cat >Caddyfile <<'CONF'
{
  admin off
}
http://:19483 {
  bind 127.0.0.1
  log {
    format console
    output file access.log
  }
  respond ok
}
CONF
XDG_CONFIG_HOME=$folder XDG_DATA_HOME=$folder env/bin/caddy run >server.log 2>&1 &
server=$!
curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null http://127.0.0.1:19483/
kill "$server"
wait "$server" || true

level=$(grep 'handled request' access.log | cut -f2 | cat -v)
echo "version                Caddy $version"
echo "the level in the file  $level"

[ "$level" = '^[[34mINFO^[[0m' ] || { echo 'changed: this is no longer so' >&2; exit 1; }
