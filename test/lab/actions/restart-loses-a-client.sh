# Story: A worker never connects again after its server was restarted.
# Cluster: bare
# Hosts: 1
# Command: restart shop@node01 --yes --confirm shop
# Outcomes: not-healthy
prepare() {
  shop node01
  place node01 /opt/worker.sh <<'X'
until exec 3<>/dev/tcp/127.0.0.1/9090; do sleep 1; done 2>/dev/null
read -r <&3
while sleep 1; do echo 'ERROR: cannot fetch a job: session closed'; done
X
  unit node01 worker 'ExecStart=/bin/bash /opt/worker.sh'
}
stage() {
  start node01
  await node01 'ss -Ht state established | grep :9090'
}
