# A small site for batch jobs on Debian's own packages: node01 is the head, all other hosts compute.
packages=munge,slurmctld,slurmd,slurmdbd,slurm-client,mariadb-server,chrony,slapd,ldap-utils,sssd-ldap,libnss-sss
packages+=,nfs-ganesha,nfs-ganesha-mem,rpcbind,cron,rsyslog

[ "$LAB_SUITE" = bookworm ] || {
  echo "lab: the site is set up for Slurm 22.05: use LAB_SUITE=bookworm, not $LAB_SUITE" >&2
  exit 64
}

services_of() {
  printf '%s\n' munge chrony sssd
  case $1 in
    node01) printf '%s\n' mariadb slurmdbd slurmctld rpcbind nfs-ganesha ;;
    *) printf '%s\n' slurmd ;;
  esac
}

build_cluster() {
  # Debian enables what it installs. Here, each host enables its own services.
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q \
    mariadb mariadb.socket slurmdbd slurmctld slurmd rpcbind rpcbind.socket nfs-ganesha nfs-ganesha-lock
  # slapd has only a script in /etc/init.d: seed_cluster enables it on the head.
  rm "$1"/etc/rc?.d/S*slapd
  chroot "$1" systemctl mask -q run-rpc_pipefs.mount sssd-nss.socket
  cp -r "$here/hpc/all/." "$1"
  chroot "$1" sh -ec '
    chmod 600 /etc/slurm/slurmdbd.conf /etc/sssd/sssd.conf
    chown slurm: /etc/slurm/slurmdbd.conf
    rm -f /var/lib/ldap/*.mdb
    sed -i "s/dc=nodomain/dc=lab/g; /^# CRC32/d" /etc/ldap/slapd.d/cn=config/olcDatabase={1}mdb.ldif
    slapadd -l /etc/ldap/people.ldif
    chown -R openldap: /var/lib/ldap /etc/ldap/slapd.d
    install -d -o 5001 -g 5001 /home/alice'
}

# The munge key is the one that the package made, so all hosts have the same.
seed_cluster() {
  local peer
  {
    echo 127.0.0.1 localhost
    for peer in ${3//,/ }; do echo "${peer#*=} ${peer%=*}"; done
  } >"$2/etc/hosts"
  mkdir -p "$2/etc/slurm" "$2/etc/chrony"
  peer=${3##*,}
  echo "NodeName=node[02-${peer:4:2}] CPUs=1 RealMemory=100" >"$2/etc/slurm/nodes.conf"
  if [ "$1" = node01 ]; then
    printf 'local stratum 8\nallow %s.0/24\n' "$net" >"$2/etc/chrony/chrony.conf"
    cp -r "$here/hpc/node01/." "$2"
    mkdir -p "$2/etc/rc5.d" && ln -s ../init.d/slapd "$2/etc/rc5.d/S01slapd"
  else
    echo 'server node01 iburst' >"$2/etc/chrony/chrony.conf"
  fi
}

# An SSSD that starts before the directory stays offline for a minute, and logs errors at each login. USR2 makes it retry.
is_whole() {
  local node
  [ "$(back_door node01 sinfo -h -o %T)" = idle ] || return 1
  for node in $(nodes); do
    (back_door "$node" sh -c 'getent passwd alice >/dev/null || { pkill -USR2 -x sssd; false; }') || return 1
  done
}

# A scientist on the head runs a job on both of the other hosts, and looks it up.
use_cluster() {
  (back_door node01 runuser -u alice -- timeout -k 1 8 sh -c 'cd /tmp && srun -I3 -N2 hostname && sacct -X -S now-5')
}
