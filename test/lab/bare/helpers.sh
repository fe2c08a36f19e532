# Functions for the scripts in test/lab/boots and test/lab/actions. Their `prepare` runs while the hosts are powered off.
export LAB_SUITE=trixie

ip_of() { echo "10.77.0.1${1#node0}"; }

# place NODE PATH [MODE]: writes stdin to a file of a host that is off.
place() {
  local file
  file=$("$LAB" root "$1")$2
  mkdir -p "${file%/*}"
  cat >"$file"
  chmod "${3:-644}" "$file"
}

# offline NODE TEXT: runs shell text as root in the file system of a host that is off.
offline() { SYSTEMCTL_SKIP_SYSV=1 chroot "$("$LAB" root "$1")" sh -ec "$2"; }

enable() { offline "$1" "systemctl enable -q ${*:2}"; }

# unit NODE NAME LINE…: writes and enables a unit with these lines under [Service].
unit() {
  printf '%s\n' '[Service]' "${@:3}" '[Install]' WantedBy=multi-user.target | place "$1" "/etc/systemd/system/$2.service"
  enable "$1" "$2"
}

# await NODE TEXT: waits until shell text succeeds on a host.
await() { timeout 90 bash -c 'until "$0" exec "$1" sh -c "$2" &>/dev/null; do sleep 1; done' "$LAB" "$1" "$2"; }

boot() {
  local node
  for node; do "$LAB" on "$node"; done
}

# etcd_member NODE [SCHEME] [LINE…]: configures a member of a new cluster of three.
etcd_member() {
  local s=${2:-http} ip
  ip=$(ip_of "$1")
  printf '%s\n' "ETCD_NAME=$1" "ETCD_LISTEN_PEER_URLS=$s://$ip:2380" "ETCD_INITIAL_ADVERTISE_PEER_URLS=$s://$ip:2380" \
    ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 "ETCD_ADVERTISE_CLIENT_URLS=http://$ip:2379" \
    ETCD_HEARTBEAT_INTERVAL=300 ETCD_ELECTION_TIMEOUT=3000 \
    "ETCD_INITIAL_CLUSTER=node01=$s://10.77.0.11:2380,node02=$s://10.77.0.12:2380,node03=$s://10.77.0.13:2380" \
    "${@:3}" | place "$1" /etc/default/etcd
  enable "$1" etcd
}

# run_packaged_etcd NODE…: runs etcd once with its defaults, as the installation of its package does.
run_packaged_etcd() {
  local node
  for node; do enable "$node" etcd; done
  boot "$@"
  for node; do await "$node" 'systemctl is-active etcd' && "$LAB" off "$node"; done
}

# user_data NODE: lets cloud-init run with the user data on stdin.
user_data() {
  place "$1" /var/lib/cloud/seed/nocloud/user-data 600
  echo "instance-id: $1" | place "$1" /var/lib/cloud/seed/nocloud/meta-data
  place "$1" /etc/cloud/cloud.cfg.d/99-lab.cfg <<'X'
datasource_list: [NoCloud, None]
network: { config: disabled }
preserve_hostname: true
users: []
cloud_init_modules: [write_files]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts_user, final_message]
X
  offline "$1" 'rm /etc/cloud/cloud-init.disabled; systemctl mask -q systemd-networkd-wait-online'
}

# start NODE…: boots the hosts, and waits until their boot has ended.
start() {
  local node
  boot "$@"
  for node; do await "$node" 'systemctl is-system-running | grep -E "running|degraded"'; done
}

# shop NODE: installs the application shop.py.
shop() {
  place "$1" /opt/shop.py <"$(dirname "$LAB")/bare/shop.py"
  place "$1" /etc/shop.conf </dev/null
  unit "$1" shop 'ExecStart=/usr/bin/python3 /opt/shop.py' 'ExecReload=/bin/kill -HUP $MAINPID'
}

# shop_behind_nginx NODE: installs the application, and an nginx that passes requests to it.
shop_behind_nginx() {
  shop "$1"
  echo 'server { listen 80; location / { proxy_pass http://127.0.0.1:8080; } }' | place "$1" /etc/nginx/sites-available/default
  enable "$1" nginx
}

# visit NODE: sends four requests each second to nginx, and waits until its log has a past.
visit() {
  on "$1" 'systemd-run -q --scope setsid -f sh -c "while sleep .25; do curl -s localhost/cart; done" >/dev/null 2>&1'
  await "$1" '[ $(wc -l </var/log/nginx/access.log) -gt 80 ]'
}

# spoil NODE FAULT: makes the next run of the application have that fault.
spoil() { on "$1" "echo $2 >/etc/shop.conf"; }

# redis_pair: installs a primary on node01, and its replica on node02.
redis_pair() {
  local node
  for node in node01 node02; do
    offline $node 'printf "bind 0.0.0.0\nprotected-mode no\nrepl-diskless-sync-delay 0\n" >>/etc/redis/redis.conf'
    enable $node redis-server
  done
  offline node02 'echo "replicaof 10.77.0.11 6379" >>/etc/redis/redis.conf'
}

# nats_member NODE: installs a member of a NATS cluster of three.
nats_member() {
  printf '%s\n' 'port: 4222' 'http: 8222' "server_name: $1" 'cluster {' 'name: c' 'port: 6222' \
    'routes: [nats://10.77.0.11:6222, nats://10.77.0.12:6222, nats://10.77.0.13:6222]' '}' | place "$1" /etc/nats-server.conf
  enable "$1" nats-server
}

# nightly_job NODE TEXT: installs a timer whose job runs this shell text.
nightly_job() {
  echo "$2" | place "$1" /opt/backup.sh
  printf '%s\n' '[Service]' Type=oneshot 'ExecStart=/bin/sh /opt/backup.sh' | place "$1" /etc/systemd/system/backup.service
  printf '%s\n' '[Timer]' OnCalendar=yearly '[Install]' WantedBy=timers.target | place "$1" /etc/systemd/system/backup.timer
  enable "$1" backup.timer
}
