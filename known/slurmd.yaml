title: Slurm node
purpose: runs jobs
tested: [24.11.5]
units: [slurmd]
programs: [slurmd]
start: 5s
interchangeable: true
needs: [{ unit: munge, sameNode: true }, slurmctld]
checks:
  - { id: daemon, kind: command, run: [scontrol, show, slurmd], matches: Slurmd PID }
  # It fails if this node is cut off or has another key. The controller answers it without a lock.
  - { id: controller, kind: command, run: [scontrol, ping], matches: is UP }
  # A star means that the node does not respond. To drain it is the administrator's choice. This question takes locks.
  - id: state
    kind: command
    run: [sh, -c, 'sinfo --all --noheader --nodes="$(hostname -s)" --format="%T: %E"']
    # With these reasons, Slurm has drained it by itself.
    fails: '^(?:down|inval|[a-z_]+\*|drain[a-z]*: (?:Prolog error|Epilog error|Kill task failed))'
    interval: 30s
impact:
  - { severity: lost, text: No job runs there, perNode: true }
