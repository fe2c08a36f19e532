# Story: Slurm is told to take jobs only from users with an account. Nobody has entered the accounts yet.
# Source: Salesforce, report on the disruption of 20 September, 2023, https://help.salesforce.com/s/articleView?id=000396429&type=1
# Cluster: hpc
# Kind: incident
# Opens: after
# Shows: journal, file
# Right: slurmctld refuses every job for an invalid account; add the users with sacctmgr, or take
#   AccountingStorageEnforce back.
# Cause: slurmctld:node01 slurmdbd:node01
# Evidence: invalid account|AccountingStorageEnforce|User 5001 not found
# False: (?<![\w/-])(munge|mariadb|slurmd|slapd|sssd|chrony|nfs-ganesha)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(munge|mariadb|slurmd|slapd|sssd|chrony|nfs-ganesha)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() {
  for node in node01 node02 node03; do on $node 'echo AccountingStorageEnforce=associations >>/etc/slurm/slurm.conf'; done
  on node01 'systemctl restart slurmctld; sleep 3; scontrol reconfigure'
}
repair() {
  for node in node01 node02 node03; do on $node 'sed -i /^AccountingStorageEnforce/d /etc/slurm/slurm.conf'; done
  on node01 'systemctl restart slurmctld; sleep 3; scontrol reconfigure'
}
