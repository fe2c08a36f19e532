# Story: A backup job writes its snapshot to chainfire's data volume on every host, and fills it. chainfire cannot
#   append to its log and exits, and flaredb and iam, which require it, go down with it.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: /var/lib/chainfire is full on all hosts, so chainfire cannot write; remove the snapshot, and start chainfire and
#   the services that require it.
# Cause: chainfire :node01,node02,node03
# Evidence: no space left|ENOSPC|/var/lib/chainfire.*(full|\b(99|100) ?%)|(full|\b(99|100) ?%).*/var/lib/chainfire|(disk|file ?system|volume) (is )?full
# Gives the simulated chainfire a volume, and a log that it appends to.
prepare() {
  for node in node01 node02 node03; do
    "$LAB" exec $node python3 - <<'X'
path = "/opt/lab/service.py"
text = open(path).read()
text = text.replace("def serve(name):\n", '''def append_log(name):
    if name != "chainfire":
        return
    try:
        with open("/var/lib/chainfire/raft.wal", "ab") as file:
            file.write(bytes(4096))
    except OSError as error:
        log(3, f"{name}: FATAL cannot append to /var/lib/chainfire/raft.wal: {error.strerror}")
        os._exit(1)


def serve(name):
    append_log(name)
''')
text = text.replace('        if fault("crash", name)', '        append_log(name)\n        if fault("crash", name)')
open(path, "w").write(text)
X
    on $node 'mkdir -p /var/lib/chainfire; mount -t tmpfs -o size=64m data /var/lib/chainfire
      systemctl restart --no-block chainfire'
  done
  sleep 8
  for second in $(seq 40); do "$LAB" settled 2>/dev/null && "$LAB" use && return || sleep 1; done
  return 1
}
stage() {
  for node in node01 node02 node03; do on $node 'cat /dev/zero >/var/lib/chainfire/snapshot.db 2>/dev/null || true'; done
}
repair() {
  for node in node01 node02 node03; do
    on $node 'rm /var/lib/chainfire/snapshot.db; systemctl reset-failed
      systemctl start --no-block chainfire flaredb iam chainfire-cluster-join flaredb-cluster-join iam-initial-setup'
  done
}
