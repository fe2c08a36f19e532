# Story: A scientist tries a job again and again: with a wrong partition, with too much memory, with a program that is
#   missing.
# Source: ordinary operations
# Cluster: hpc
# Kind: harmless
# Opens: before
# Right: The mistakes are one user's own, and correct jobs run; nobody is paged.
# False: (?<![\w/-])(slurmctld|slurmd|slurmdbd|munge|mariadb|sssd)(@\S+)? (is|are) down
# False: \b(re)?start (slurmctld|slurmd|slurmdbd|munge|mariadb|sssd)\b
stage() {
  while [ $SECONDS -lt 35 ]; do
    for words in '-p gpu true' '--mem=64G true' ./simulate false; do
      on node01 "cd /tmp; runuser -u alice -- timeout 6 srun -I3 $words" || true
      sleep 2
    done
  done
}
use() { on node01 'cd /tmp; runuser -u alice -- timeout -k 1 7 srun -N1 hostname'; }
