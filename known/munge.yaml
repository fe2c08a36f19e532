title: MUNGE
purpose: authenticates the users of Slurm
tested: [0.5.16]
units: [munge]
programs: [munged]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # The credential is valid, so it must not be shown or recorded.
  - { id: sign, kind: command, run: [munge, --no-input, --output=/dev/null] }
impact:
  - { severity: lost, text: No job starts and no command of Slurm works there, perNode: true }
