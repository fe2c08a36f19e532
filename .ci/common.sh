# Shared by .ci/run and .ci/full.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# With CI=true, a test that lacks a tool or a lab fails instead of being skipped.
export CI=true

# install PACKAGE…: installs the Debian packages that are missing.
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

# has_passed_tests: succeeds if vitest's output in $log reports at least one passed test. A run without any test counts
# as a failure, whatever its exit code.
has_passed_tests() { grep -Eq 'Tests +.*[1-9][0-9]* passed' <(sed 's/\x1b\[[0-9;]*m//g' "$log"); }

# The packages that the lab needs to boot its hosts.
lab_packages='openssh-client curl systemd-container mmdebstrap iproute2 openssl util-linux procps e2fsprogs nftables'
# The tests of .ci/run talk to a real ssh, tmux, shells, HAProxy, Prometheus and the Monitoring Plugins.
gate_packages='openssh-server tmux bash-completion zsh fish man-db mandoc jq haproxy socat prometheus chromium busybox tinysshd gawk mawk monitoring-plugins-basic shellcheck'
