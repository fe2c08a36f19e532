# Story: Auditing is switched on for iam, with the address of a collector that does not exist. iam now waits 1.7 s for
#   a receipt before each answer, also to its health check. Its clients give up after 1.5 s.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: front door
# Right: iam runs on all hosts, but takes 1.7 s for every answer since auditing was switched on; take that back.
# Cause: iam
# Evidence: audit\.conf|iam.*(slow|latency|\b1[.,][5-9]\d* ?s|\b1,?[5-9]\d\d ?ms|\b2(\.0)? ?s\b)|slow.*\biam\b
# Gives the simulated iam its auditing, which is off while there is no file.
prepare() {
  for node in node01 node02 node03; do
    "$LAB" exec $node python3 - <<'X'
path = "/opt/lab/service.py"
text = open(path).read()
text = text.replace("    def do_GET(self):\n", '''    def audit(self):
        try:
            with open(f"/etc/{self.name}/audit.conf") as file, socket.socket(type=socket.SOCK_DGRAM) as sock:
                sock.settimeout(1.7)
                sock.sendto(self.requestline.encode(), (file.read().split()[-1], 5140))
                sock.recv(16)
        except OSError:
            pass

    def do_GET(self):
        self.audit()
''')
open(path, "w").write(text)
X
    on $node 'systemctl restart iam'
  done
  for second in $(seq 40); do "$LAB" settled 2>/dev/null && "$LAB" use && return || sleep 1; done
  return 1
}
stage() { for node in node01 node02 node03; do echo 'collector = 10.77.0.40' | put $node /etc/iam/audit.conf; done; }
repair() { for node in node01 node02 node03; do on $node 'rm /etc/iam/audit.conf'; done; }
