# Story: Slurm's configuration names a new prolog, but the script is copied only to the head. The next job drains every
#   node.
# Source: ubuntu-slurm, issue 4, Job prolog failed, 2018, https://github.com/mknoxnv/ubuntu-slurm/issues/4
# Cluster: hpc
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: Both compute nodes are drained because the prolog is missing there, so no job starts; install it and resume
#   them.
# Cause: slurmd:node02,node03 slurmctld:node01
# Evidence: prolog
# False: (?<![\w/-])(munge|mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(munge|mariadb|slurmdbd|slapd|sssd|chrony|nfs-ganesha)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() {
  on node01 'echo "#!/bin/sh" >/etc/slurm/prolog.sh; chmod +x /etc/slurm/prolog.sh'
  for node in node01 node02 node03; do on $node 'echo Prolog=/etc/slurm/prolog.sh >>/etc/slurm/slurm.conf'; done
  on node01 'scontrol reconfigure'
}
repair() {
  for node in node02 node03; do on $node 'echo "#!/bin/sh" >/etc/slurm/prolog.sh; chmod +x /etc/slurm/prolog.sh'; done
  on node01 'for node in $(sinfo -h -N -t drain -o %N); do scontrol update nodename=$node state=resume; done'
}
