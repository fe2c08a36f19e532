# Story: A server is restarted with a list of clients that lacks its only client. It ignores each request, and logs
#   that after "Info:", from its first second on.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: journal
# Known miss: A line of the level Info is listed as new, but proves no fault.
# Right: gate ignores the requests of 127.0.0.1, which is no longer on its list of clients.
# Cause: gate
# Evidence: Ignoring request
# shellcheck shell=bash
prepare() {
  file /opt/gate/main.py <<'END'
import socket, time
clients = open('/etc/gate-clients').read().split()
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(('0.0.0.0', 1812))
print(time.ctime(), ': Info: Ready to process requests', flush=True)
while True:
    _, peer = server.recvfrom(100)
    if peer[0] in clients:
        server.sendto(b'accepted\n', peer)
    else:
        print(time.ctime(), ': Info: Ignoring request from client %s port %d' % peer, flush=True)
END
  file /opt/gate/ask 755 <<'END'
#!/usr/bin/python3
import socket
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
client.settimeout(1)
client.sendto(b'login', ('127.0.0.1', 1812))
client.recv(100)
END
  echo 127.0.0.1 | file /etc/gate-clients
  unit gate 'ExecStart=/usr/bin/python3 /opt/gate/main.py'
  host 'systemd-run -q --unit run-logins sh -c "while sleep 0.5; do /opt/gate/ask 2>/dev/null; done"'
  await /opt/gate/ask
}
stage() {
  host 'sleep 20; echo 127.0.0.2 >/etc/gate-clients'
  restart gate
  await 'journalctl -u gate | grep Ignoring | tail -n +12 | grep -q .'
}
repair() {
  echo 127.0.0.1 | file /etc/gate-clients
  restart gate
}
use() { host /opt/gate/ask; }
