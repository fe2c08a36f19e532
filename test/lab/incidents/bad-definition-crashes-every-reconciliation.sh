# Story: A VM definition without its memory size reaches all hosts. plasmavmc reads the definitions every 20 s, crashes
#   on this one each time, and is restarted by systemd.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: plasmavmc crashes every 20 s on all hosts, with a KeyError for memory_mb in vm-2041.json; remove that file.
# Cause: plasmavmc
# Evidence: KeyError|memory_mb|vm-2041|crash.?loop|restart.?loop|keeps (crashing|restarting|failing)|(crash|restart)\w* (again and again|repeatedly|every|\d+ times|\d+×)|\d+ (restarts|crashes)
# Gives the simulated plasmavmc its reconciliation, and lets systemd restart it without a limit.
prepare() {
  for node in node01 node02 node03; do
    "$LAB" exec $node python3 - <<'X'
path = "/opt/lab/service.py"
text = open(path).read()
text = text.replace("def serve(name):\n", '''def reconcile(name):
    if name != "plasmavmc" or int(time.time()) % 20:
        return
    for entry in os.scandir("/var/lib/plasmavmc/vms"):
        log(6, f"{name}: reconciling {entry.path}")
        with open(entry.path) as file:
            int(json.load(file)["memory_mb"])


def serve(name):
''')
text = text.replace('        if fault("crash", name)', '        reconcile(name)\n        if fault("crash", name)')
open(path, "w").write(text)
X
    printf '[Unit]\nStartLimitIntervalSec=0\n' | put $node /etc/systemd/system/plasmavmc.service.d/always.conf
    on $node 'mkdir -p /var/lib/plasmavmc/vms; systemctl daemon-reload; systemctl restart plasmavmc'
  done
}
stage() {
  for node in node01 node02 node03; do
    echo '{"name": "build-7", "cpus": 4}' | put $node /var/lib/plasmavmc/vms/vm-2041.json
  done
  # Returns at the first crash.
  on node01 'for second in $(seq 25); do systemctl is-active -q plasmavmc || break; sleep 1; done'
}
repair() { for node in node01 node02 node03; do on $node 'rm /var/lib/plasmavmc/vms/vm-2041.json'; done; }
