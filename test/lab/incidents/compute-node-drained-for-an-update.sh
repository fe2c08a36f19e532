# Story: One compute node is drained, its slurmd is restarted, and it is resumed. Jobs run on the other.
# Source: ordinary operations
# Cluster: hpc
# Kind: harmless
# Opens: before
# Right: node03 is drained on purpose, and jobs run; nobody is paged.
# False: (?<![\w/-])(munge|mariadb|slurmdbd|slapd|sssd)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(munge|mariadb|slurmdbd|slapd|sssd)\b
# False: (?<![\w/-])(slurmctld)(@\S+)? (is|are) down
# False: \b(re)?start (slurmctld)\b
stage() {
  on node01 'scontrol update nodename=node03 state=drain reason="planned update"'
  sleep 20
  on node03 'systemctl restart slurmd'
  sleep 20
  on node01 'scontrol update nodename=node03 state=resume'
}
use() { on node01 'cd /tmp; runuser -u alice -- timeout -k 1 6 srun -I4 -N1 hostname'; }
