# The functions of the incident scripts for this cluster, which has one host. incidents/run.sh loads this file.

host() { on node01 "export SYSTEMCTL_SKIP_SYSV=1; $1"; }
# file PATH [MODE]: writes stdin to a file of the host.
file() { put node01 "$1" && host "chmod ${2:-644} $1"; }
# await TEXT: waits until the shell text succeeds on the host.
await() {
  local deadline=$((SECONDS + 90))
  until host "$1" &>/dev/null; do
    [ $SECONDS -lt $deadline ] || { echo "never true: $1" >&2 && return 1; }
    sleep 0.5
  done
}

# A web server on port 8100, which is what the user calls unless a script says otherwise.
SERVE='/usr/bin/python3 -m http.server -d /var/www/html 8100'
use() { host 'curl -fsm 3 -o /dev/null localhost:8100'; }

# write_unit NAME LINE…: writes a unit file with these lines under [Service].
write_unit() {
  printf '%s\n' '[Service]' "${@:2}" '[Install]' WantedBy=multi-user.target | file "/etc/systemd/system/$1.service"
}
# restart NAME: restarts a unit without waiting for it, even if it has failed too often. The start may fail.
restart() { host "systemctl daemon-reload; systemctl reset-failed $1 || true; systemctl restart --no-block $1 || true"; }
# unit NAME LINE…: writes, enables and restarts a unit.
unit() {
  write_unit "$@"
  host "systemctl enable -q $1"
  restart "$1"
}
has_failed() { await "journalctl -u $1 | grep -q 'Failed with result'"; }

# issue_certificate PATH NAME END: writes PATH.key and PATH.crt, signed by /root/ca.crt. END is a time such as +30days.
issue_certificate() {
  local new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
  host "[ -e /root/ca.crt ] || $new -subj /CN=private -keyout /root/ca.key -out /root/ca.crt 2>/dev/null
    $new -subj /CN=$2 -CA /root/ca.crt -CAkey /root/ca.key -keyout $1.key -out $1.crt \
      -not_before $(date -ud -60days +%Y%m%d%H%M%SZ) -not_after $(date -ud "$3" +%Y%m%d%H%M%SZ) \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:$2 2>/dev/null"
}

reboot_host() {
  host 'touch /run/old-boot'
  "$LAB" reboot node01
  await '[ ! -e /run/old-boot ] && systemctl is-system-running | grep -E "running|degraded"'
}

# as ACCOUNT TEXT: runs shell text with that account's systemd.
as() { host "cd /; runuser -u $1 -- env XDG_RUNTIME_DIR=/run/user/\$(id -u $1) sh -ec '$2'"; }
linger() {
  host "systemd-run -q --wait loginctl enable-linger $1"
  await "[ -S /run/user/\$(id -u $1)/bus ]"
}

# quadlet ACCOUNT NAME LINE…: starts a container of root, or a rootless one.
quadlet() {
  local folder=/etc/containers/systemd scope=
  if [ "$1" != root ]; then
    folder=$folder/users/$(host "id -u $1") scope=--user
    linger "$1"
    # Each start of a rootless quadlet waits up to 90 s for this target, which no other unit of the host asks for.
    host 'systemctl start network-online.target'
    # Inside a lab host, a rootless container can mount /proc and /sys only if the host has a complete copy of each.
    host 'mkdir -m 700 /run/whole; cd /run/whole; mkdir proc sys; mount -t proc proc proc; mount -t sysfs sys sys'
  fi
  printf '%s\n' '[Container]' Image=localhost/base Volume=/usr:/usr:ro Volume=/srv:/srv:ro StopTimeout=1 "${@:3}" \
    '[Service]' Restart=always '[Install]' WantedBy=default.target | file "$folder/$2.container"
  as "$1" "podman import -q /opt/image.tar localhost/base; systemctl $scope daemon-reload; systemctl $scope start $2"
}
# A Python program that serves port 8100, and a release of it that lacks a variable.
WORKING_PROGRAM="import http.server as h; h.test(h.SimpleHTTPRequestHandler, port=8100, bind='0.0.0.0')"
BROKEN_PROGRAM="import os; os.environ['TOKEN']"

compose() { host "cd /srv/wiki; docker compose --progress quiet $*"; }
use_wiki() { host 'curl -fsm 3 -o /dev/null localhost'; }

# wiki [SETTING…]: installs the Compose project in wiki/, with other values for the variables of its compose.yaml.
wiki() {
  tar -C "$(dirname "$LAB")/wrappers" -c wiki | host 'tar -C /srv -x --no-same-owner; chmod -R a+rX /srv/wiki'
  printf '%s\n' PASSWORD=first RESTART=unless-stopped DB_RESTART=unless-stopped PUBLISH=80 "$@" | file /srv/wiki/.env
  host 'echo nameserver 127.0.0.9 >/etc/resolv.conf; systemd-run -q --unit run-dns python3 /srv/wiki/dns.py
    systemctl enable -q --now docker.socket docker containerd; docker import /opt/image.tar base'
}
start_wiki() {
  compose up -d
  await 'docker ps --format "{{.Status}}" --filter name=wiki-app | grep -F "(healthy)"'
}
# set_password WORD: changes the password in the database of the wiki, but not in its application.
set_password() { host "docker exec wiki-db-1 /usr/lib/postgresql/17/bin/psql -qc \"alter user postgres password '$1'\""; }
# The lab cannot limit memory, so SIGKILL stands for the OOM killer.
kill_database() { host 'kill -9 "$(docker inspect -f "{{.State.Pid}}" wiki-db-1)"'; }

# name_server: makes dnsmasq the host's only name server. It knows the name db.internal, from /etc/internal-hosts.
name_server() {
  host 'echo 127.0.0.1 db.internal >/etc/internal-hosts; rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf'
  unit dnsmasq 'ExecStart=/usr/sbin/dnsmasq -k --no-resolv --local=/#/ --addn-hosts=/etc/internal-hosts'
  await 'getent hosts db.internal'
}
