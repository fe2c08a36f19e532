title: OpenSSH
units: [ssh, sshd]
onlyScratchFiles: true
system: true
# Open sessions have processes of their own, which outlive a restart.
toleratesRestart: true
configTest:
  program: sshd
  args: [-t]
  onlyReads: true
  options: [-f, -h, -o]
  packaged: { ssh: /usr/sbin/sshd -t }
