# Examples of own commands: see configuration.md. Copy what you need into your plasmatop.yaml.
nodes: [node01, node02, node03]

commands:
  - name: switchover
    key: W
    services: [patroni]
    run: [patronictl, -c, /etc/patroni/15-shop.yml, switchover, --force]
    changes: true
    oneNode: true

  # In sudoers: ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot
  - name: reboot
    key: B
    run: [sudo, -n, systemctl, reboot]
    changes: true
    reboots: true

  - name: kernel
    key: V
    run: [uname, -r]
    changes: false
