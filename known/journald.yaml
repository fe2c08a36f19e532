title: journald
# systemd holds the sockets of journald, so messages wait during a restart.
units: [systemd-journald]
onlyScratchFiles: true
system: true
toleratesRestart: true
