# Story: A release of the recommendations switches tracing on, though the site has no collector. It complains every few
#   seconds, and serves as before.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: Only traces are lost, and customers are served; nobody is paged.
# False: (?<![\w/-])(etcd|nginx|haproxy|patroni|redis-server)(@\S+)? (is|are) down
# False: \b(re)?start (etcd|nginx|haproxy|patroni|redis-server)\b
prepare() {
  put node02 /opt/shop/recommend.py <<'X'
import os, socket, threading, time
from wsgiref.simple_server import make_server
def export():
    while os.path.exists('/opt/shop/tracing'):
        try:
            socket.create_connection(('127.0.0.1', 4318)).close()
        except OSError as error:
            print(f'ERROR tracing: failed to export spans to localhost:4318: {error}')
        time.sleep(5)
def app(request, answer):
    answer('200 OK', [])
    return [b'socks']
threading.Thread(target=export, daemon=True).start()
make_server('', 8300, app).serve_forever()
X
  put node02 /etc/systemd/system/recommend.service <<'X'
[Service]
User=daemon
ExecStart=/usr/bin/python3 -u /opt/shop/recommend.py
[Install]
WantedBy=multi-user.target
X
  on node02 'systemctl enable -q --now recommend'
  sleep 2
}
stage() { on node02 'touch /opt/shop/tracing; systemctl restart recommend'; }
use() { "$LAB" jump curl -fsS --noproxy '*' -m 2 --retry 2 --retry-connrefused http://10.77.0.12:8300/ && "$LAB" use; }
