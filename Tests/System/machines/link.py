"""The connection of one host to the hub, which a test can impair without disturbing other hosts."""

import contextlib
import math
import select
import socket
import socketserver
import threading


class Link(socketserver.ThreadingTCPServer):
    """Relays the connections to `port`."""

    daemon_threads = True

    def __init__(self, hub_port: int):
        super().__init__(("127.0.0.1", 0), _Relay)
        self.hub_port = hub_port
        self.port = self.server_address[1]
        # A connection breaks when the hub has sent more bytes through it. With 0, the hub is unreachable.
        self.byte_limit = math.inf
        self.has_broken = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class _Relay(socketserver.BaseRequestHandler):
    def handle(self):
        host, count = self.request, 0
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.hub_port)) as hub:
            while True:
                source = select.select([host, hub], [], [])[0][0]
                chunk = source.recv(1 << 16)
                count += len(chunk) if source is hub else 0
                self.server.has_broken |= count > self.server.byte_limit
                if not chunk or count > self.server.byte_limit:
                    return
                (host if source is hub else hub).sendall(chunk)
