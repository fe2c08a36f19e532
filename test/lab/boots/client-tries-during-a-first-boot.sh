# shellcheck shell=bash
# Story: An application needs 50 s for its first start. nginx is up at once, and a client is already trying.
# Source: ordinary operations
# Cluster: bare
# Hosts: 1
# Kind: harmless
# Opens: before
# Right: The node boots, and the requests fail only until the application has started for the first time.
prepare() {
  shop_behind_nginx node01
  unit node01 shop 'ExecStartPre=/bin/sleep 50' 'ExecStart=/usr/bin/python3 /opt/shop.py'
  unit node01 client 'ExecStart=/bin/sh -c "while sleep .25; do curl -so /dev/null localhost/cart; done"'
}
stage() {
  boot node01
  await node01 'curl -fs localhost/cart'
}
