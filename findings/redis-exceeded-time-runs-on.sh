#!/usr/bin/env bash
# One would guess: current_eviction_exceeded_time, the time for which Redis has been above maxmemory, is 0 again once
# it takes writes again.
# True: it is if the limit is raised. If the limit is removed (maxmemory 0), the number goes on rising while writes work.
# Seen with: Redis 8.8.0 of conda-forge. Source: this run.
set -euo pipefail
version=8.8.0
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
micromamba create -y -p "$folder/env" -c conda-forge "redis-server=$version" >install.log 2>&1 || { cat install.log >&2; exit 1; }
env/bin/redis-server --port 16399 --bind 127.0.0.1 --save '' >log &
server=$!
cli() { env/bin/redis-cli -p 16399 "$@"; }
until cli ping >/dev/null 2>&1; do sleep 0.2; done

# look LIMIT: the first word of the answer to a write, and the time, a second after it was full and got this limit
look() {
  cli config set maxmemory 1 >/dev/null
  cli ping >/dev/null
  cli config set maxmemory "$1" >/dev/null
  sleep 1
  echo "$(cli set order 1 | head -1 | cut -d' ' -f1) $(cli info stats | tr -d '\r' | sed -n 's/^current_eviction_exceeded_time://p')"
}
raised=$(look 1gb)
removed=$(look 0)
echo "limit raised   $raised"
echo "limit removed  $removed"
[[ $raised = 'OK 0' && $removed =~ ^OK\ [0-9]{4} ]] || { echo 'changed: this is no longer so' >&2; exit 1; }
