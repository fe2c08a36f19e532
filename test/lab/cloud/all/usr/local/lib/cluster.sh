# The settings and the functions that all set-up steps share.
set -euo pipefail
. /etc/cluster/settings
. /etc/cluster/secrets

# retry LIMIT DESCRIPTION COMMAND…: repeats the command until it succeeds, for up to LIMIT seconds.
retry() {
  local limit=$1 description=$2 deadline=$((SECONDS + $1))
  shift 2
  echo "Waiting for $description"
  until "$@"; do
    if [ $SECONDS -ge $deadline ]; then
      echo "Gave up waiting for $description after $limit seconds" >&2
      return 1
    fi
    sleep 2
  done
}
