"""A server for the provider Webhook (docs/reference/providers.md), whose machines are hosts of the lab."""

import json
import secrets
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from .shell import run

TEMPLATE = {"image": "system", "network": "site"}


class Certificates:
    """A CA, and one certificate for both a server at `address` and its clients."""

    def __init__(self, directory: Path, address: str):
        directory.mkdir()
        self.address = address
        self.ca, self.certificate, self.key = (directory / name for name in ["ca.crt", "tls.crt", "tls.key"])
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"]
        run(*new, "-subj", "/CN=ca", "-keyout", directory / "ca.key", "-out", self.ca)
        run(
            *new,
            "-subj",
            "/CN=provider",
            "-keyout",
            self.key,
            "-out",
            self.certificate,
            "-CA",
            self.ca,
            "-CAkey",
            directory / "ca.key",
            "-addext",
            "basicConstraints=CA:FALSE",
            "-addext",
            f"subjectAltName=IP:{address},DNS:localhost",
        )

    def serve(self, respond) -> str:
        """Starts a server, and returns its URL. `respond(request, body)` returns a status and JSON, one at a time."""
        lock = threading.Lock()

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                with lock:
                    status, result = respond(self, body)
                content = json.dumps(result).encode()
                self.send_response_only(status)
                self.send_header("Content-Length", str(len(content)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(content)

            do_GET = do_DELETE = do_POST

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        server = ThreadingHTTPServer((self.address, 0), Handler)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"https://{self.address}:{server.server_port}"


class Provider:
    def __init__(self, certificates: Certificates, add_host):
        """`add_host` is that of a Lab."""
        #: The hosts that exist, by the names of their instances.
        self.hosts = {}
        #: For each host that was ever created, the address from which it was requested.
        self.creators: list[str] = []
        self.credentials = {"token": secrets.token_hex(), "ca.crt": certificates.ca.read_text()}
        self.infrastructure = {"provider": "Webhook", "endpoint": certificates.serve(self._respond)}
        self._add_host = add_host

    def delete(self, name: str):
        if host := self.hosts.pop(name, None):
            host.cut_power()
            host.disk.remove()

    def _respond(self, request, text: str) -> tuple[int, dict]:
        if request.headers["Authorization"] != f"Bearer {self.credentials['token']}":
            return 401, {"message": "the token is wrong"}
        body = json.loads(text)
        for key, value in body.get("template", {}).items():
            if value != TEMPLATE.get(key):
                return 422, {"reason": f"{key.title()}NotFound", "message": f"the lab has no {key} {value}"}
        if request.path == "/find":
            return 200, {
                "instances": [
                    {"name": name, "power": "On" if host.has_power else "Off"}
                    for name, host in list(self.hosts.items())
                    if name.startswith(body["owner"])
                ]
            }
        if request.path == "/create":
            self._create(body["name"], body["userData"], request.client_address[0])
        if request.path == "/delete":
            self.delete(body["name"])
        return 200, {}

    def _create(self, name: str, user_data: str, creator: str):
        if name not in self.hosts:
            self.hosts[name] = self._add_host(user_data=json.loads(user_data.removeprefix("#cloud-config")))
            self.creators.append(creator)
        elif not self.hosts[name].has_power:
            self.hosts[name].power_on()


def connect(hub, provider) -> dict:
    """Stores a provider's credentials at the hub, and returns `spec.infrastructure`."""
    hub.apply(
        {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "provider"}, "stringData": provider.credentials}
    )
    return provider.infrastructure | {"credentialsFrom": {"name": "provider"}}
