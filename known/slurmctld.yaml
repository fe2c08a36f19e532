title: Slurm controller
purpose: queues jobs and assigns nodes to them
tested: [24.11.5]
units: [slurmctld]
programs: [slurmctld]
onlyScratchFiles: true
start: 5s
interchangeable: true
needs: [{ unit: munge, sameNode: true }]
# Slurm's daemons log an error for each connection without a message, so no port is asked.
checks:
  # Unlike a ping, this needs the locks of the scheduler. Single nodes are left to slurmd.yaml: the fault is theirs.
  # One node at least must take jobs. Slurm itself drains a node whose prolog fails, and %E says so.
  # The nodes of a partition that is down stay "idle", so %a tells the state of the partition.
  - id: nodes
    kind: command
    run: [sinfo, --all, --noheader, '--format=partition %a, nodes %T:%E']
    matches: '^partition up, nodes (?!down|drain)[^*:]+(?::|$)'
impact:
  - { severity: lost, text: Nobody can submit or start a job }
