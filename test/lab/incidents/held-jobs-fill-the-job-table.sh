# Story: A pipeline submits held jobs until Slurm has as many as it may. The nodes are idle, and nobody can submit.
# Source: webknossos-libs, issue 537, cluster_tools slurm timeout issue, 2021, https://github.com/scalableminds/webknossos-libs/issues/537
# Cluster: hpc
# Kind: incident
# Opens: after
# Shows: journal, file
# Right: slurmctld refuses new jobs because MaxJobCount is reached; cancel the held jobs or raise the limit.
# Cause: slurmctld:node01
# Evidence: MaxJobCount|job (table|queue) (is )?full
# False: (?<![\w/-])(munge|mariadb|slurmdbd|slurmd|slapd|sssd|chrony|nfs-ganesha)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(munge|mariadb|slurmdbd|slurmd|slapd|sssd|chrony|nfs-ganesha)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
prepare() {
  for node in node01 node02 node03; do on $node 'echo MaxJobCount=300 >>/etc/slurm/slurm.conf'; done
  on node01 'systemctl restart slurmctld; sleep 3; scontrol reconfigure; sleep 3'
}
stage() { on node01 'cd /tmp; runuser -u alice -- sh -c "while timeout 4 sbatch -Q --hold --wrap true; do :; done"'; }
repair() {
  on node01 'scancel -Q -u alice -t pending'
  # Cancelled jobs stay in the table for five minutes, so the limit has to be raised, too.
  for node in node01 node02 node03; do
    on $node 'sed -i "s/^MaxJobCount=.*/MaxJobCount=10000/" /etc/slurm/slurm.conf'
  done
  on node01 'systemctl restart slurmctld; sleep 3; scontrol reconfigure'
}
