# Shared by .ci/run and .ci/full.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# What is skipped elsewhere for want of a tool or a lab is a failure here.
export CI=true

# install PACKAGE…: those of Debian's packages that are missing.
install() {
  local package missing=()
  for package; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}"
}

log=$(mktemp)
trap 'rm -f "$log"' EXIT

# run COMMAND…: a tier of tests. A run in which no test ran is a failure, whatever the runner says.
run() {
  local began=$SECONDS
  "$@" 2>&1 | tee "$log"
  grep -Eq 'Tests +.*[1-9][0-9]* passed' <(sed 's/\x1b\[[0-9;]*m//g' "$log") || {
    echo "ci: no test ran: $*" >&2
    exit 1
  }
  echo "ci: $((SECONDS - began)) s for $*"
}

# The tests talk to a real ssh, tmux, shells, HAProxy and Prometheus, and the lab boots real hosts.
install openssh-client openssh-server tmux bash-completion zsh fish man-db mandoc jq haproxy prometheus chromium \
  busybox curl systemd-container mmdebstrap iproute2 openssl util-linux procps e2fsprogs nftables tinysshd
