"""user.py CA ADDRESS…: passes the services of a request to create a VM, on new connections. Exits with 1 if one fails."""
import queue
import socket
import ssl
import sys
import threading

# fiberlb, iam, flaredb, plasmavmc, chainfire, lightningstor, novanet, flashdns
PATH = (9092, 8080, 2479, 9090, 2379, 9093, 9091, 853)
authority, *addresses = sys.argv[1:]
context = ssl.create_default_context(cadata=authority)
results = queue.Queue()


def serves(address, port):
    try:
        with socket.create_connection((address, port), 1.5) as plain:
            with context.wrap_socket(plain, server_hostname=address) as sock:
                sock.sendall(b"GET /health HTTP/1.0\r\n\r\n")
                return sock.recv(100).split()[1:2] == [b"200"]
    except OSError:
        return False


def use(port):
    results.put(any(serves(address, port) for address in addresses))


# At once, so that a dead node costs its timeout only once.
for port in PATH:
    threading.Thread(target=use, args=(port,), daemon=True).start()
sys.exit(0 if all(results.get() for _ in PATH) else 1)
