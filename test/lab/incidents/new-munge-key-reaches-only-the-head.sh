# Story: A new munge key is rolled out, and the rollout ends after the head.
# Source: Heroku, incident 1091, a configuration change that did not reach all hosts, https://status.heroku.com/incidents/1091
# Cluster: hpc
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: node01 has another munge key than the compute nodes, so no job starts; give all hosts the same key.
# Evidence: Invalid credential|munge decode|munge.key|authentication error
# False: (?<![\w/-])(mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() { on node01 'head -c 128 /dev/urandom >/etc/munge/munge.key; systemctl restart munge'; }
