"""A small web application. The words in /etc/shop.conf, which it reads at its start, make it fail in various ways."""
import http.server, os, signal, socket, sys, threading, time

faults = open('/etc/shop.conf').read().split()


def log(text):
    print(text, file=sys.stderr, flush=True)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        statuses = {'/health': 200, '/cart': 500 if 'fails-requests' in faults else 200}
        self.send_response(statuses.get(self.path, 404))
        self.end_headers()
        self.wfile.write(b'ok')

    def log_message(self, *_):
        pass


def work():
    for second in range(1, sys.maxsize):
        time.sleep(1)
        if 'logs-errors' in faults or ('logs-errors-at-first' in faults and second < 3):
            log(f'ERROR job {second}: no such table: orders')
        if 'crashes' in faults and second == 20:
            os._exit(3)


if 'exits' in faults:
    sys.exit('ERROR: unknown setting in /etc/shop.conf')
if 'lacks-port' not in faults:
    sessions = socket.create_server(('', 9090))
    clients = []
    threading.Thread(target=lambda: [clients.append(sessions.accept()) for _ in iter(int, 1)], daemon=True).start()
signal.signal(signal.SIGHUP, lambda *_: log('ERROR: cannot reload the configuration: syntax error in line 3'))
threading.Thread(target=work, daemon=True).start()
log('ready')
http.server.ThreadingHTTPServer(('', 8080), Handler).serve_forever()
