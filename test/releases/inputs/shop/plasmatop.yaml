cluster: shop
topology: found
nodes: [node01, node02, node03]
ssh: { config: ssh_config }
commands:
  - { name: flush, key: V, run: [sync], changes: true }
