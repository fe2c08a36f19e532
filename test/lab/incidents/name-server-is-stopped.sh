# shellcheck shell=bash
# Story: The host's only name server is stopped. An application that looks up its database for each request keeps
#   running, and answers with errors.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: before
# Shows: journal, front door
# Right: dnsmasq is stopped, so orders cannot resolve db.internal.
# Cause: dnsmasq
# Evidence: dnsmasq.*stopped
prepare() {
  name_server
  file /opt/orders.py <<'END'
import http.server, socket, sys

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            socket.getaddrinfo('db.internal', 5432)
            self.send_response(200)
        except OSError as error:
            print(f'ERROR could not translate host name "db.internal" to address: {error.strerror}', file=sys.stderr)
            self.send_response(500)
        self.end_headers()

http.server.HTTPServer(('', 8100), Handler).serve_forever()
END
  unit orders 'ExecStart=/usr/bin/python3 -u /opt/orders.py'
}
stage() { host 'systemctl stop dnsmasq'; }
repair() { host 'systemctl start dnsmasq'; }
