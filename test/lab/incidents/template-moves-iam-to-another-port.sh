# Story: A template gets the port of the staging cluster, and iam is restarted with it everywhere.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: front door
# Right: iam listens on port 8088 instead of 8080 on all hosts; correct the port and restart it.
# Cause: iam
# Evidence: 8088
# Lets the simulated services read their address from a file, if there is one.
prepare() {
  for node in node01 node02 node03; do
    "$LAB" exec $node python3 - <<'Y'
path = "/opt/lab/service.py"
text = open(path).read()
text = text.replace('    server = Server(("0.0.0.0", port), Health)\n', '''    conf = f"/etc/{name}/listen.conf"
    host, port = open(conf).read().split() if os.path.exists(conf) else ("0.0.0.0", port)
    server = Server((host, int(port)), Health)
''')
open(path, "w").write(text)
Y
  done
}
stage() {
  for node in node01 node02 node03; do
    echo '0.0.0.0 8088' | put $node /etc/iam/listen.conf
    on $node 'systemctl restart --no-block iam'
  done
}
repair() { for node in node01 node02 node03; do on $node 'rm /etc/iam/listen.conf; systemctl restart --no-block iam'; done; }
