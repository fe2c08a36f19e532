title: Slurm accounting
purpose: keeps the accounts and the history of jobs
tested: [24.11.5]
units: [slurmdbd]
programs: [slurmdbd]
onlyScratchFiles: true
start: 5s
interchangeable: true
needs: [{ unit: munge, sameNode: true }, { unit: mariadb, guess: true }, { unit: mysql, guess: true }]
checks:
  # A small query that reaches the database.
  - { id: query, kind: command, run: [sacctmgr, --noheader, --parsable2, show, cluster, format=cluster] }
impact:
  - { severity: lost, text: Nobody can look up past jobs or change accounts }
