title: journald
# systemd holds the sockets of journald, so messages wait during a restart.
units: [systemd-journald]
system: true
toleratesRestart: true
