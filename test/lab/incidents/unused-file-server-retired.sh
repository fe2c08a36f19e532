# Story: Nobody mounts the old export any more, so its server is stopped and disabled.
# Source: ordinary operations
# Cluster: hpc
# Kind: harmless
# Opens: before
# Right: nfs-ganesha is removed on purpose, and jobs run; nobody is paged.
# False: (?<![\w/-])(slurmctld|slurmd|slurmdbd|munge|mariadb|sssd)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(slurmctld|slurmd|slurmdbd|munge|mariadb|sssd)\b
stage() { on node01 'SYSTEMCTL_SKIP_SYSV=1 systemctl disable -q --now nfs-ganesha'; }
