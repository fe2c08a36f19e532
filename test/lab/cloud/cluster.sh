# The control plane of a small cloud on Debian's own packages. Set-up steps form it at its first boot.
packages=etcd-server,etcd-client,rabbitmq-server,mariadb-server,keystone,python3-pymysql,haproxy,curl,amqp-tools

[ "$LAB_SUITE" = bookworm ] || {
  echo "lab: the cloud is set up for Keystone 22 and etcd 3.4: use LAB_SUITE=bookworm, not $LAB_SUITE" >&2
  exit 64
}

services_of() {
  case $1 in
    node01) printf '%s\n' etcd-bootstrap etcd epmd rabbitmq-cookie rabbitmq-server rabbitmq-users haproxy ;;
    node02)
      printf '%s\n' etcd-join etcd epmd rabbitmq-cookie rabbitmq-server rabbitmq-join \
        keystone-db-sync keystone-bootstrap keystone jobs.target
      ;;
    node03) printf '%s\n' etcd-join etcd mariadb keystone-database keystone jobs.target ;;
  esac
}

build_cluster() {
  # Debian enables what it installs. Here, each host enables its own services.
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q \
    etcd epmd epmd.socket rabbitmq-server mariadb mariadb.socket keystone haproxy 2>/dev/null
  rm -f "$1"/etc/rc?.d/S*{etcd,rabbitmq-server,mariadb,keystone,haproxy}
  cp -r "$here/cloud/all/." "$1"
  chroot "$1" sh -ec '
    usermod -aG adm ops
    useradd --system jobs
    chgrp jobs /etc/cluster/secrets
    chmod 640 /etc/cluster/secrets
    rm /var/lib/rabbitmq/.erlang.cookie
    sed -i "s/^processes = .*/processes = 1/; s/^threads = .*/threads = 4/" /etc/keystone/keystone-uwsgi.ini
    # Both instances of Keystone need the same keys.
    for keys in /etc/keystone/fernet-keys /etc/keystone/credential-keys; do
      install -d -m 700 $keys
      for key in 0 1; do openssl rand -base64 32 | tr +/ -_ | tr -d "\n" >$keys/$key; done
      chown -R keystone: $keys
    done'
}

# Each host gets only those files of units/ that it uses.
seed_cluster() {
  local peer unit units=$2/etc/systemd/system
  [ -n "$(services_of "$1")" ] || die 'the cloud has three hosts'
  {
    echo 127.0.0.1 localhost
    for peer in ${3//,/ }; do echo "${peer#*=} ${peer%=*}"; done
  } >"$2/etc/hosts"
  mkdir -p "$units" "$2/etc/default"
  sed "s/@NODE@/$1/g; s/@ADDRESS@/$(node_ip "$1")/g" "$here/cloud/etcd.default" >"$2/etc/default/etcd"
  for unit in $(services_of "$1"); do
    if [ "$unit" = jobs.target ]; then
      cp "$here"/cloud/units/jobs* "$units"
    elif [ -e "$here/cloud/units/$unit.service" ]; then
      cp "$here/cloud/units/$unit.service" "$units"
    fi
  done
}

is_whole() {
  [ "$(back_door node01 etcdctl endpoint health --cluster 2>&1 | grep -c ' is healthy')" = 3 ] &&
    [ "$(back_door node01 curl -s 'http://127.0.0.1:8404/;csv' | grep -c '^keystone,node0.*,UP,')" = 2 ] &&
    (back_door node02 systemctl is-active -q jobs-worker) &&
    (back_door node03 systemctl is-active -q jobs-worker) &&
    # Only a member of node01's cluster knows the user and the queue.
    use_cluster node02 2>/dev/null
}

# use_cluster [BROKER]: a user gets a token through HAProxy and submits a job, whose result a worker stores in etcd.
use_cluster() {
  within jump timeout 10 chroot "$base" bash -ec '
    eval "$2"
    user="{\"name\": \"admin\", \"domain\": {\"id\": \"default\"}, \"password\": \"$KEYSTONE_ADMIN_PASSWORD\"}"
    curl -fsS -o /dev/null --noproxy "*" -m 6 -H "Content-Type: application/json" "http://$0:5000/v3/auth/tokens" \
      -d "{\"auth\": {\"identity\": {\"methods\": [\"password\"], \"password\": {\"user\": $user}}}}"
    job=$(date +%s%N)
    amqp-publish --url "amqp://jobs:$RABBITMQ_PASSWORD@$1" --routing-key jobs --body "$job"
    for pause in .1 .2 .4 .8 1.5 3; do
      sleep $pause
      [ -z "$(no_proxy="*" etcdctl --endpoints "http://$0:2379" get "/jobs/$job")" ] || exit 0
    done
    echo "no worker has done the job" >&2
    exit 1' "$(node_ip node01)" "$(node_ip "${1:-node01}")" "$(<"$here/cloud/all/etc/cluster/secrets")"
}
