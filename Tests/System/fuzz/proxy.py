"""A hostile server: it passes requests to a real one, and changes the responses."""

import http.client
import json
import ssl
import threading
from collections import deque
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from random import Random

from . import values

# It would set the title of a terminal.
ESCAPE = "\x1b]0;hostile\x07"
STATUSES = [201, 204, 304, 307, 401, 404, 409, 410, 429, 500, 999]
OWN_HEADERS = {"accept-encoding", "connection", "content-length", "transfer-encoding"}


class Proxy(ThreadingHTTPServer):
    """Stands at `address` for the hub at `target`, with the certificates in its directory `pki`."""

    def __init__(self, address: tuple, target: tuple, pki: Path, identity: Path, random: Random):
        """`identity` is the certificate with which it calls the hub. Its key is beside it."""
        super().__init__(address, _Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pki / "server.pem", pki / "server.key")
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.target = target
        self.client = ssl.create_default_context(cafile=pki / "ca.pem")
        self.client.load_cert_chain(identity, identity.with_suffix(".key"))
        self.random = random
        self.responses = 0
        #: The latest changes, for the report of a failure.
        self.changes = deque(maxlen=40)

    @contextmanager
    def running(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        with self:
            try:
                yield self
            finally:
                self.shutdown()

    def handle_error(self, *_):
        """Clients hang up on a hostile server."""

    def change(self, document: bytes) -> bytes:
        """Most responses stay usable, so that a client gets as far as its later requests."""
        with suppress(ValueError):
            value = self._changed(json.loads(document), "", self.random.choice([0, 0.003, 0.03]))
            return json.dumps(value).encode() + b"\n"
        return document

    def _changed(self, value, path: str, rate: float):
        # Numbers are few, and are what traps.
        is_number = type(value) is int
        if self.random.random() < rate * (20 if is_number else 1):
            others = [None, [], {}, -1, [{}] * 1000]
            texts = [*values.TEXTS, *[f"{value}{ESCAPE}"] * 20] if isinstance(value, str) else []
            value = self.random.choice(values.NUMBERS if is_number else texts + others)
            self.changes.append(f"{path} = {value!r:.60}")
        elif isinstance(value, dict):
            return {key: self._changed(member, f"{path}.{key}", rate) for key, member in value.items()}
        elif isinstance(value, list):
            return [self._changed(member, f"{path}[]", rate) for member in value]
        return value


class _Handler(BaseHTTPRequestHandler):
    server: Proxy

    def forward(self):
        proxy = self.server
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        headers = {name: value for name, value in self.headers.items() if name.lower() not in OWN_HEADERS}
        with closing(http.client.HTTPSConnection(*proxy.target, context=proxy.client, timeout=5)) as connection:
            connection.request(self.command, self.path, body, headers)
            response = connection.getresponse()
            proxy.responses += 1
            self.send_response(proxy.random.choice(STATUSES) if proxy.random.random() < 0.02 else response.status)
            for name, value in response.getheaders():
                if name.lower() not in OWN_HEADERS:
                    self.send_header(name, value)
            self.send_header("transfer-encoding", "chunked")
            self.send_header("connection", "close")
            self.end_headers()
            # A watch has a document in each line.
            for document in response if response.chunked else [response.read()]:
                if changed := proxy.change(document):
                    self.wfile.write(b"%x\r\n%b\r\n" % (len(changed), changed))
            self.wfile.write(b"0\r\n\r\n")

    protocol_version = "HTTP/1.1"
    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = forward

    def log_message(self, *_):
        pass
