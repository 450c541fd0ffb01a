"""Glewlwyd, an OpenID Connect provider from Debian, on a free port and with its own database."""

import json
import os
import socket
import sqlite3
import subprocess
import threading
from contextlib import closing
from pathlib import Path

import requests
from requests.adapters import HTTPAdapter, Retry

PASSWORD = "password"
START_SECONDS = 60


def browser(ca: Path) -> requests.Session:
    session = requests.Session()
    session.trust_env, session.verify = False, str(ca)
    return session


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Glewlwyd:
    """A context manager. Its users have the property `groups`, which becomes a claim of their ID tokens."""

    def __init__(self, directory: Path):
        assert "GLEWLWYD" in os.environ, "GLEWLWYD must be the unpacked package; `make conformance` sets it"
        self._package = Path(os.environ["GLEWLWYD"]).absolute()
        self._directory = directory
        self._port = free_port()
        self._url = f"https://127.0.0.1:{self._port}"
        self.issuer = f"{self._url}/api/oidc"
        self.ca, self._key = directory / "provider.pem", directory / "provider.key"

    def __enter__(self) -> "Glewlwyd":
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=provider",
                "-addext",
                "subjectAltName=IP:127.0.0.1",
                "-out",
                self.ca,
                "-keyout",
                self._key,
            ],
            check=True,
            capture_output=True,
        )
        self._process = subprocess.Popen(
            [self._package / "usr/bin/glewlwyd", f"--config-file={self._configure()}"],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        try:
            started = threading.Event()
            threading.Thread(target=self._read, args=[started], daemon=True).start()
            assert started.wait(START_SECONDS) and self._process.poll() is None, "Glewlwyd has not started"
            self._administrator = self._session("admin")
            self._add_plugin()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def add_user(self, name: str, groups: list[str]):
        self._send(
            "POST",
            "user/",
            {
                "username": name,
                "password": PASSWORD,
                "email": f"{name}@example.com",
                "scope": ["openid", "g_profile"],
                "groups": groups,
                "enabled": True,
            },
        )

    def add_client(self, name: str, secret: str, redirect: str):
        self._send(
            "POST",
            "client/",
            {
                "client_id": name,
                "confidential": True,
                "password": secret,
                "redirect_uri": [redirect],
                "scope": [],
                "authorization_type": ["code"],
                "token_endpoint_auth_method": ["client_secret_basic"],
                "enabled": True,
            },
        )

    def authorize(self, user: str, client: str, address: str) -> str:
        """Signs in and consents with the requests of the provider's own page, and returns where that leads."""
        session = self._session(user)
        session.put(f"{self._url}/api/auth/grant/{client}", json={"scope": "openid"}).raise_for_status()
        response = session.get(f"{address}&g_continue", allow_redirects=False)
        assert response.is_redirect, response.text
        return response.headers["Location"]

    def _configure(self) -> Path:
        database = self._directory / "provider.sqlite"
        with closing(sqlite3.connect(database)) as connection:
            connection.executescript(
                (self._package / "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text()
            )
        modules = {
            "user": "user",
            "user_middleware": "user_middleware",
            "client": "client",
            "user_auth_scheme": "scheme",
            "plugin": "plugin",
        }
        settings = {
            "port": self._port,
            "bind_address": "127.0.0.1",
            "external_url": self._url,
            "api_prefix": "api",
            "login_url": "login.html",
            "log_mode": "console",
            "log_level": "INFO",
            "admin_scope": "g_admin",
            "profile_scope": "g_profile",
            "use_secure_connection": True,
            "secure_connection_key_file": str(self._key),
            "secure_connection_pem_file": str(self.ca),
            **{f"{kind}_module_path": f"{self._package}/usr/lib/glewlwyd/{folder}" for kind, folder in modules.items()},
        }
        lines = [f"{key}={json.dumps(value)}" for key, value in settings.items()]
        path = self._directory / "provider.conf"
        path.write_text("\n".join([*lines, f'database={{type="sqlite3"; path="{database}";}}', ""]))
        return path

    def _add_plugin(self):
        users = self._send("GET", "mod/user/database").json()
        users["parameters"]["data-format"]["groups"] = {"multiple": True, "read": True, "write": True}
        self._send("PUT", "mod/user/database", users)
        self._send("PUT", "mod/user/database/reset")
        self._send(
            "POST",
            "mod/plugin/",
            {
                "module": "oidc",
                "name": "oidc",
                "display_name": "OIDC",
                "parameters": {
                    "iss": self.issuer,
                    "jwt-type": "rsa",
                    "jwt-key-size": "256",
                    "key": self._key.read_text(),
                    "cert": self.ca.read_text(),
                    "jwks-show": True,
                    "access-token-duration": 3600,
                    "code-duration": 600,
                    "refresh-token-duration": 3600,
                    "auth-type-code-enabled": True,
                    "auth-type-id-token-enabled": True,
                    "pkce-allowed": True,
                    "pkce-required": True,
                    "email-claim": "mandatory",
                    "allowed-scope": ["openid"],
                    "claims": [{"name": "groups", "user-property": "groups", "type": "string", "mandatory": True}],
                },
            },
        )

    def _session(self, user: str) -> requests.Session:
        session = browser(self.ca)
        # The provider logs that it has started before it listens.
        session.mount(self._url, HTTPAdapter(max_retries=Retry(connect=8, read=0, backoff_factor=0.1)))
        session.post(f"{self._url}/api/auth/", json={"username": user, "password": PASSWORD}).raise_for_status()
        return session

    def _send(self, method: str, path: str, body: dict | None = None) -> requests.Response:
        response = self._administrator.request(method, f"{self._url}/api/{path}", json=body)
        assert response.ok, f"{method} {path}: {response.status_code} {response.text}"
        return response

    def _read(self, started: threading.Event):
        for line in self._process.stdout:
            print(line, end="")
            if "Glewlwyd started" in line:
                started.set()
        started.set()
