#!/usr/bin/env bash
# One would guess: if a server never answers a request, `ss -i` shows that the client's last data went out (lastsnd is
# smaller than lastrcv). A monitor can then tell a waiting connection from an idle one.
# True: that holds for TLS 1.2. With TLS 1.3, the client sends its first request right after its part of the handshake, and
# the server's session tickets arrive one round trip later. So the last data came in, as if the request had been answered.
# Seen with: Python 3.13.1 and OpenSSL 3.4.0 of conda-forge. Source: RFC 8446, section 4.6.1, and ss(8).
set -euo pipefail
type micromamba ss >/dev/null || { echo 'micromamba and ss (iproute2) are needed' >&2; exit 1; }

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -y -p "$folder/env" -c conda-forge python=3.13.1 openssl=3.4.0 >install.log 2>&1 ||
  { cat install.log >&2; exit 1; }
env/bin/openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key -out cert 2>/dev/null

cat >wait.py <<'P'
import re, socket, ssl, subprocess, threading, time

def background(work, *args):
    threading.Thread(target=work, args=args, daemon=True).start()

def never_answer(listener):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain('cert', 'key')
    with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
        while connection.recv(4096):
            pass

def copy(source, target, delay):
    while data := source.recv(65536):
        time.sleep(delay)
        target.sendall(data)

def distant(relay, server):
    """Delays the server's data by 0.1 s, as a distant server's are."""
    near, far = relay.accept()[0], socket.create_connection(server.getsockname())
    background(copy, near, far, 0)
    copy(far, near, 0.1)

for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
    server, relay = (socket.create_server(('127.0.0.1', 0)) for _ in range(2))
    background(never_answer, server)
    background(distant, relay, server)
    context = ssl.create_default_context(cafile='cert')
    context.maximum_version = version
    client = context.wrap_socket(socket.create_connection(relay.getsockname()), server_hostname='localhost')
    time.sleep(0.03)
    client.sendall(b'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')
    time.sleep(1)
    info = subprocess.check_output(['ss', '-Htni', f'sport = :{client.getsockname()[1]}'], text=True)
    sent, received = (int(re.search(f'{name}:(\\d+)', info)[1]) for name in ('lastsnd', 'lastrcv'))
    print(f"{client.version()}: the last data {'went out' if sent < received else 'came in'} (lastsnd:{sent} lastrcv:{received})")
P

env/bin/python -c 'import ssl; print(ssl.OPENSSL_VERSION)'
seen=$(env/bin/python wait.py)
echo "$seen"
[[ $seen = 'TLSv1.2: the last data went out'*'TLSv1.3: the last data came in'* ]] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
