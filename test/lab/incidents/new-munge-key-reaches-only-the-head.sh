# Story: A new munge key is rolled out, and the rollout ends after the head.
# Source: Heroku, incident 1091, a configuration change that did not reach all hosts, https://status.heroku.com/incidents/1091
# Cluster: hpc
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: node01 has another munge key than the compute nodes, so no job starts; give all hosts the same key.
# Cause: munge
# Evidence: Invalid credential|munge decode|munge.key|authentication error
# False: (?<![\w/-])(mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
prepare() { on node01 'cp -a /etc/munge/munge.key /root'; }
stage() { on node01 'head -c 128 /dev/urandom >/etc/munge/munge.key; systemctl restart munge'; }
repair() {
  on node01 'cat /root/munge.key >/etc/munge/munge.key; systemctl restart munge'
  # A node that is marked as down returns when it registers.
  for node in node02 node03; do on $node 'systemctl restart slurmd'; done
}
