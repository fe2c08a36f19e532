title: cron
units: [cron, crond]
system: true
toleratesRestart: true
