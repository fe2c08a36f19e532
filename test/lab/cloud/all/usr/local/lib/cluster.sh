# The settings and the functions that all set-up steps share.
set -euo pipefail
. /etc/cluster/settings
. /etc/cluster/secrets

# retry DESCRIPTION COMMAND…: repeats the command until it succeeds, for up to WAIT_SECONDS.
retry() {
  local description=$1 deadline=$((SECONDS + WAIT_SECONDS))
  shift
  echo "Waiting for $description"
  until "$@"; do
    if [ $SECONDS -ge $deadline ]; then
      echo "Gave up waiting for $description after $WAIT_SECONDS seconds" >&2
      return 1
    fi
    sleep 2
  done
}
