"""Receivers of notifications on the loopback address: a webhook, Debian's aiosmtpd and Debian's Alertmanager.

`make tools` installs them. As a program, this file is the mail server."""

import email
import email.policy
import json
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

# The hub has to quote these for curl.
USER, PASSWORD, TOKEN, PATH = "corbel", 'quote" back\\slash', "a-token", "/hooks/not-public"


class Receivers(ExitStack):
    """Runs the three servers while it is entered."""

    def __init__(self, directory: Path):
        super().__init__()
        self.directory = directory
        #: The bodies that the webhook has accepted.
        self.posts: list[dict] = []
        #: Set it to let the webhook fail.
        self.webhook_status = 200

    def __enter__(self) -> "Receivers":
        self.directory.mkdir()
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=localhost",
                "-addext",
                "subjectAltName=DNS:localhost",
                "-keyout",
                "key.pem",
                "-out",
                "cert.pem",
            ],
            cwd=self.directory,
            check=True,
            capture_output=True,
        )
        (self.directory / "alertmanager.yml").write_text("{route: {receiver: none}, receivers: [{name: none}]}")
        try:
            self._webhook_port = self._serve_webhook()
            self._mail_port = self._start("/usr/bin/python3", "-I", __file__, "{port}")
            self._alertmanager_port = self._start(
                "prometheus-alertmanager",
                "--config.file=alertmanager.yml",
                "--storage.path=data",
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:{port}",
            )
        except BaseException:
            self.close()
            raise
        return self

    def objects(self) -> list[dict]:
        """Returns the AlertReceivers `hook`, `mail` and `alertmanager`, and their Secrets."""
        specs = {
            "hook": {"type": "Webhook", "url": f"http://127.0.0.1:{self._webhook_port}", "secretName": "hook"},
            "mail": {
                "type": "Email",
                "url": f"smtp://localhost:{self._mail_port}",
                "secretName": "mail",
                "from": "hub@example.com",
                "to": ["ops@example.com", "night@example.com"],
                "caBundle": (self.directory / "cert.pem").read_text(),
            },
            "alertmanager": {"type": "Alertmanager", "url": f"http://127.0.0.1:{self._alertmanager_port}"},
        }
        secrets = {"hook": {"token": TOKEN, "path": PATH}, "mail": {"username": USER, "password": PASSWORD}}
        return [
            *(
                {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}
                for name, data in secrets.items()
            ),
            *(
                {"apiVersion": "corbel.dev/v1alpha1", "kind": "AlertReceiver", "metadata": {"name": name}, "spec": spec}
                for name, spec in specs.items()
            ),
        ]

    def mails(self) -> list[email.message.EmailMessage]:
        files = sorted((self.directory / "mail/new").iterdir(), key=lambda file: file.stat().st_mtime_ns)
        return [email.message_from_bytes(file.read_bytes(), policy=email.policy.default) for file in files]

    def active_alerts(self) -> dict[str, dict]:
        """Returns what is firing in Alertmanager, by name."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self._alertmanager_port}/api/v2/alerts", timeout=10) as response:
            return {alert["labels"]["alertname"]: alert for alert in json.load(response)}

    def _serve_webhook(self) -> int:
        receivers = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                is_known = (self.path, self.headers["Authorization"]) == (PATH, f"Bearer {TOKEN}")
                status = receivers.webhook_status if is_known else 401
                if status == 200:
                    receivers.posts.append(body)
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = self.enter_context(HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
        return server.server_port

    def _start(self, *command) -> int:
        """Starts a server on a free port, and returns that once the server listens."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        log = self.directory / "log"
        process = self.enter_context(
            subprocess.Popen(
                [str(word).replace("{port}", str(port)) for word in command],
                cwd=self.directory,
                stderr=self.enter_context(log.open("a")),
            )
        )
        self.callback(process.kill)
        deadline = time.monotonic() + 60
        while process.poll() is None and time.monotonic() < deadline:
            with socket.socket() as client:
                if client.connect_ex(("127.0.0.1", port)) == 0:
                    return port
            time.sleep(0.1)
        raise RuntimeError(f"{command[0]} did not start:\n{log.read_text()[-2000:]}")


def serve_mail(port: int):
    """Stores mail in the working directory. Requires STARTTLS and the password."""
    from aiosmtpd.controller import Controller
    from aiosmtpd.handlers import Mailbox
    from aiosmtpd.smtp import AuthResult

    def authenticate(_server, _session, _envelope, _mechanism, given):
        return AuthResult(success=(given.login.decode(), given.password.decode()) == (USER, PASSWORD), handled=False)

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain("cert.pem", "key.pem")
    Controller(
        Mailbox("mail"),
        hostname="127.0.0.1",
        port=port,
        server_hostname="localhost",
        tls_context=context,
        require_starttls=True,
        authenticator=authenticate,
        auth_required=True,
    ).start()
    threading.Event().wait()


if __name__ == "__main__":
    serve_mail(int(sys.argv[1]))
