# break.sh PHASE KIND UNIT: injects a fault into a unit. The script runs as root on a host of the lab.
# `prepare` runs before the console opens, and exits with 2 if the unit cannot have this kind of fault.
# `break` injects the fault, and prints the ports to filter or the name of the file that it has changed. For the kinds
# stale-copies*, it stops a replica, and only prints `primary` on the primary.
# `lasts` runs at the end, and exits with 2 if the fault is no longer present.
# `repair` undoes the fault and starts the unit. It exits with 64 for a kind that has no repair.
set -eu
phase=$1 kind=$2 unit=$3
show() { systemctl show -P "$1" -- "$unit"; }
pids() { find "/sys/fs/cgroup$(show ControlGroup)" -name cgroup.procs -exec cat {} +; }
restart() { systemctl restart --no-block -- "$unit"; }
# revive start|restart: also works if the unit has reached its start limit.
revive() {
  systemctl reset-failed -- "$unit" 2>/dev/null || true
  systemctl "$1" -- "$unit"
}

# Prints the program that the unit starts. For a script, that is the script and not its interpreter.
program() {
  show ExecStart | grep -Po 'argv\[\]=\K[^;]*' | tr ' ' '\n' | grep ^/ | grep -Ev '/(ba|da)?sh$|/python3$' | head -n 1
}

# Prints a configuration file of the unit: a file under /etc on the command line of one of its processes, or else a file
# that is named after the unit or after the first five letters of its name.
configuration() {
  local name=${unit%%[@.]*} pid file
  for file in $(for pid in $(pids); do tr '\0=' '\n\n' <"/proc/$pid/cmdline"; done | grep ^/etc/) \
    /etc/"$name"{,/"$name"}{.conf,.cfg,d_config} /etc/*/"$name".{conf,cnf} /etc/"${name:0:5}"/"${name:0:5}"*.conf; do
    [ ! -f "$file" ] || { echo "$file" && return; }
  done
}

# Prints the folder under /var/lib that the unit's account owns, or else one in which its processes write.
data_folder() {
  local pid
  for pid in $(pids); do
    find /var/lib -maxdepth 1 -uid "$(stat -c %u "/proc/$pid")" ! -uid 0
    find "/proc/$pid/fd" -type l -perm -u+w -printf '%l\n'
  done 2>/dev/null | grep -Eo '^/var/lib/[^/ ]+' | head -n 1
}

# ports PROTOCOLS: prints the unit's listening ports, except those on loopback, separated by commas. PROTOCOLS is t
# (TCP) or tu (TCP and UDP).
ports() {
  ss -Hlnp"$1" | grep -E "pid=($(pids | paste -sd '|'))," | grep -Po '\S+:\d+(?= )' | grep -Ev '^(127\.|\[::1\])' |
    sed 's/.*://' | sort -nu | paste -sd ,
}

# Prints the unit's configuration file, and the first listening port that occurs in it.
port_setting() {
  local file port
  file=$(configuration)
  for port in $(ports t | tr , ' '); do
    [ -z "$file" ] || ! grep -Eq "^[^#]*\b$port\b" "$file" || { echo "$file $port" && return; }
  done
}

# Prints the package of the unit's program. dpkg may list the program under its path from before the /usr merge.
package() {
  local file
  file=$(program)
  [ -z "$file" ] || dpkg -S "$file" "${file#/usr}" "/usr$file" 2>/dev/null | grep -Eo '^[^: ]+' | head -n 1
}

# Prints the path of pg_hba.conf, if the unit runs PostgreSQL.
access_rules() {
  local pid
  for pid in $(pids); do ls "$(readlink "/proc/$pid/cwd")/pg_hba.conf"; done 2>/dev/null | head -n 1
}

need() { [ -n "$1" ] || exit 2; }

case $phase:$kind in
  prepare:dying-voter) case $unit in etcd.* | chainfire.* | flaredb.*) ;; *) exit 2 ;; esac ;;
  prepare:replication | prepare:stale-copies*) need "$(access_rules)" ;;
  prepare:move) need "$(show DropInPaths | grep pacemaker)" ;;
  prepare:configuration | prepare:waiting-mistake) need "$(configuration)" ;;
  prepare:program) need "$(program)" ;;
  prepare:port) need "$(ports tu)" ;;
  prepare:new-connections) need "$(ports t)" ;;
  prepare:full-folder)
    # Move the folder to a small file system of its own, so that nothing else fills up.
    folder=$(data_folder)
    need "$folder"
    echo "$folder" >/run/full-folder
    systemctl stop -- "$unit"
    mv "$folder" "$folder.before" && mkdir "$folder"
    mount -t tmpfs -o "size=$(($(du -sm "$folder.before" | cut -f1) + 100))m" data "$folder"
    cp -a "$folder.before/." "$folder"
    chmod --reference="$folder.before" "$folder"
    systemctl start -- "$unit"
    ;;
  prepare:edit | prepare:waiting-edit) need "$(port_setting)" ;;
  prepare:upgrade)
    # Build a newer version of the package, with the same files but a program that fails as if a library were
    # incompatible.
    name=$(package)
    need "$name"
    [ "$(dpkg-query -W -f '${Installed-Size}' "$name")" -lt 30000 ] || exit 2
    mkdir -p /var/tmp/next/DEBIAN && cd /var/tmp/next
    dpkg -L "$name" | while read -r file; do
      case $file in /etc/* | [!/]*) ;; *) [ -d "$file" ] || cp -d --preserve=mode --parents "$file" . 2>/dev/null || true ;; esac
    done
    file=$(find . -path "*$(program | sed 's,^/usr,,')" | head -n 1)
    need "$file"
    rm "$file" && printf '#!/bin/sh\necho "$0: symbol lookup error: undefined symbol: next_init" >&2\nexit 127\n' >"$file" && chmod 755 "$file"
    dpkg-query -W -f 'Package: ${Package}\nVersion: ${Version}+1\nArchitecture: ${Architecture}\nMaintainer: lab\nDescription: next\n' "$name" >DEBIAN/control
    dpkg-deb -Znone --build . /var/tmp/next.deb
    ;;
  prepare:*) ;;
  break:kill) kill -KILL $(pids) ;;
  break:freeze) kill -STOP $(pids) ;;
  break:stop) systemctl stop --no-block -- "$unit" ;;
  break:configuration)
    file=$(configuration)
    echo "$file" >"/root/broken-file-$unit"
    sed -i '1i {{ this is a mistake' "$file" && restart && basename "$file"
    ;;
  break:edit)
    read -r file port < <(port_setting)
    echo "$port" >/run/edited-port
    sed -Ei "s/\b$port\b/$((port + 7))/g" "$file" && restart && basename "$file"
    ;;
  break:waiting-mistake) sed -i '1i {{ this is a mistake' "$(configuration)" ;;
  break:waiting-edit) read -r file port < <(port_setting) && sed -Ei "s/\b$port\b/$((port + 7))/g" "$file" ;;
  break:replication)
    sed -i '1i host replication all 0.0.0.0/0 reject' "$(access_rules)"
    psql -Atq -h 127.0.0.1 -U postgres -c 'select pg_reload_conf(), pg_sleep(1)' \
      -c 'select pg_terminate_backend(pid) from pg_stat_replication' >&2
    ;;
  break:dying-voter) ;;
  break:stale-copies*)
    if [ "$(psql -Atq -h 127.0.0.1 -U postgres -c 'select pg_is_in_recovery()')" = f ]; then echo primary; else systemctl stop -- "$unit"; fi
    ;;
  break:move) crm_resource -Q -r front --move >&2 ;;
  break:drop-in)
    mkdir -p "/etc/systemd/system/$unit.d"
    printf '[Service]\nSystemCallFilter=~socket\n' >"/etc/systemd/system/$unit.d/hardening.conf"
    systemctl daemon-reload && restart && echo hardening.conf
    ;;
  break:upgrade) dpkg -i --force-depends /var/tmp/next.deb >&2 && systemctl daemon-reload && restart ;;
  break:program) file=$(program) && mv "$file" "$file.gone" && restart ;;
  break:descriptors)
    # Run prlimit as the owner of the process, because root may lack the capability to change the limits of other
    # accounts. Some processes exit during the loop.
    for pid in $(pids); do
      setpriv --reuid "$(stat -c %u "/proc/$pid")" --regid "$(stat -c %g "/proc/$pid")" --clear-groups \
        prlimit --pid "$pid" --nofile=3: && limited=$pid
    done
    need "${limited:-}"
    ;;
  break:full-folder) cat /dev/zero >"$(cat /run/full-folder)/filler" 2>/dev/null || true ;;
  # The caller sets the packet filter from outside, because the hosts have no firewall tools.
  break:port) ports tu ;;
  break:new-connections) ports t ;;
  # Some programs crash when they run out of file descriptors, and systemd restarts them with the normal limit.
  lasts:descriptors) [ "$(show ActiveState)" != active ] || need "$(for pid in $(pids); do grep 'open files  *3 ' "/proc/$pid/limits"; done)" ;;
  lasts:edit) ! ports t | grep -qw "$(cat /run/edited-port)" || exit 2 ;;
  lasts:freeze) [ "$(show ActiveState)" != active ] || need "$(for pid in $(pids); do grep 'State:.T' "/proc/$pid/status"; done)" ;;
  lasts:*) [ "$(show ActiveState)" != active ] || exit 2 ;;
  repair:stop) revive start ;;
  # A unit with a script in /etc/init.d can stay active without any process.
  repair:kill) if [ "$(show MainPID)" = 0 ]; then revive restart; else revive start; fi ;;
  repair:freeze)
    [ -z "$(show ControlGroup)" ] || kill -CONT $(pids) || true
    revive start
    ;;
  repair:configuration) sed -i '/^{{ this is a mistake$/d' "$(cat "/root/broken-file-$unit")" && revive restart ;;
  repair:program) file=$(program) && mv "$file.gone" "$file" && revive restart ;;
  repair:full-folder) rm "$(cat /run/full-folder)/filler" && revive start ;;
  repair:descriptors)
    # Raise the limit first: a program may need descriptors to stop, and ssh sessions survive a restart.
    for pid in $([ -z "$(show ControlGroup)" ] || pids); do
      setpriv --reuid "$(stat -c %u "/proc/$pid")" --regid "$(stat -c %g "/proc/$pid")" --clear-groups \
        prlimit --pid "$pid" --nofile=1024: || true
    done
    revive restart
    ;;
  *) exit 64 ;;
esac
