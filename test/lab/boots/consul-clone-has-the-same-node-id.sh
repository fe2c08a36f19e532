# Story: Two Consul agents are made from one image, which contains a node id. Debian 13 lacks Consul, so this needs micromamba.
# Source: a public report.
# Cluster: bare
# Hosts: 3
# Kind: incident
# Opens: before
# Shows: journal
# Right: One agent cannot join, because the image of two nodes contains the same node id.
# Cause: consul
# Evidence: conflicting node ID
prepare() {
  local programs node role
  programs=$(mktemp -d)
  micromamba create -q -y -p "$programs/consul" -c conda-forge consul=1.7.3
  for node in node01 node02 node03; do
    place $node /usr/local/bin/consul 755 <"$programs/consul/bin/consul"
    echo 'disable_update_check = true' | place $node /etc/consul.d/consul.hcl
    role='-server -bootstrap-expect 1'
    if [ $node != node01 ]; then
      role=
      printf 11111111-2222-3333-4444-555555555555 | place $node /var/lib/consul/node-id
    fi
    unit $node consul Type=notify Restart=on-failure TimeoutStartSec=40 \
      "ExecStart=/usr/local/bin/consul agent $role -config-dir /etc/consul.d -data-dir /var/lib/consul -bind $(ip_of $node) -retry-join 10.77.0.11"
  done
  rm -r "$programs"
}
stage() {
  boot node01
  await node01 'systemctl is-active consul'
  boot node02
  await node02 'systemctl is-active consul'
  boot node03
}
