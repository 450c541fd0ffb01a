"""BMCs: the Redfish emulator of sushy-tools, whose notifications switch the machines of a test."""

import json
import secrets
import socket
import subprocess
import threading
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from .lab import wait_until
from .provider import Certificates
from .shell import PROJECT, LabError, run

PROGRAMS = PROJECT / ".build/python/bin"
SECRET = "bmc"


class Controllers:
    """A context manager. `switch(name, system)` gets the emulator's record of a machine before any client sees it."""

    def __init__(
        self,
        directory: Path,
        names: list[str],
        switch: Callable[[str, dict], None],
        *,
        address: str,
        listen: str | None = None,
        are_on: bool = True,
    ):
        """Hosts reach the controllers at `address`."""
        self._directory, self._listen = directory, listen or address
        self._certificates = Certificates(directory, address)
        self._password = secrets.token_hex(8)
        self._ids = {name: str(uuid.uuid4()) for name in names}
        self._are_on = are_on

        class Handler(BaseHTTPRequestHandler):
            def do_PUT(self):
                system = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                switch(system["name"], system)
                self.send_response_only(204)
                self.end_headers()

        self._receiver = HTTPServer(("127.0.0.1", 0), Handler)
        with socket.create_server((self._listen, 0)) as probe:
            self._port = probe.getsockname()[1]

    def __enter__(self) -> "Controllers":
        threading.Thread(target=self._receiver.serve_forever, daemon=True).start()
        digest = "import bcrypt; print(bcrypt.hashpw(input().encode(), bcrypt.gensalt(4)).decode())"
        (self._directory / "users").write_text("root:" + run(PROGRAMS / "python", "-c", digest, input=self._password))
        systems = [
            {
                "uuid": id,
                "name": name,
                "power_state": "On" if self._are_on else "Off",
                "nics": [],
                "external_notifier": True,
            }
            for name, id in self._ids.items()
        ]
        settings = {
            "FAKE_DRIVER": True,
            "FAKE_SYSTEMS": systems,
            "LISTEN_IP": self._listen,
            "LISTEN_PORT": self._port,
            "SSL_CERT": str(self._certificates.certificate),
            "SSL_KEY": str(self._certificates.key),
            "AUTH_FILE": str(self._directory / "users"),
            "STATE_DIR": str(self._directory),
        }
        lines = [f"SUSHY_EMULATOR_{key} = {value!r}" for key, value in settings.items()]
        lines.append(f"EXTERNAL_NOTIFICATION_URL = 'http://127.0.0.1:{self._receiver.server_port}'")
        (self._directory / "sushy.conf").write_text("\n".join(lines))
        with open(self._directory / "sushy.log", "w") as log:
            self._emulator = subprocess.Popen(
                [PROGRAMS / "sushy-emulator", "--config", self._directory / "sushy.conf"],
                stdout=log,
                stderr=log,
                env={"TMPDIR": str(self._directory), "SUSHY_EMULATOR_CONFIG": str(self._directory / "sushy.conf")},
            )

        def is_listening():
            with socket.socket() as client:
                return client.connect_ex((self._listen, self._port)) == 0, ""

        if not wait_until(is_listening, 120)[0]:
            raise LabError(f"sushy-emulator did not start:\n{(self._directory / 'sushy.log').read_text()}")
        return self

    def __exit__(self, *_):
        self._emulator.kill()
        self._emulator.wait()
        self._receiver.shutdown()

    def secret(self, password: str | None = None) -> dict:
        entries = {
            "username": "root",
            "password": password or self._password,
            "ca.crt": self._certificates.ca.read_text(),
        }
        return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET}, "stringData": entries}

    def spec(self, name: str) -> dict:
        """Returns `spec.bmc` of a machine."""
        path = f"/redfish/v1/Systems/{self._ids[name]}" if len(self._ids) > 1 else ""
        return {
            "address": f"https://{self._certificates.address}:{self._port}{path}",
            "credentialsFrom": {"name": SECRET},
        }
