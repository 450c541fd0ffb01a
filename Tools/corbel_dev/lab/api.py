"""A small client of a Kubernetes API. Polling with kubectl would take much of the processor time that hosts need."""

import base64
import http.client
import json
import ssl
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from . import programs
from .shell import LabError, run


def kubectl(kubeconfig: Path, *words, **options) -> str:
    return run(programs.kubernetes(programs.KUBERNETES) / "kubectl", "--kubeconfig", kubeconfig, *words, **options)


class API:
    """Calls the server in a kubeconfig with a client certificate. Each request has a connection of its own."""

    def __init__(self, kubeconfig: Path):
        self.kubeconfig = kubeconfig
        settings = json.loads(self.kubectl("config", "view", "--raw", "--minify", "--flatten", "--output", "json"))
        cluster, user = settings["clusters"][0]["cluster"], settings["users"][0]["user"]
        self._server = urlsplit(cluster["server"]).netloc
        self._tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
        with tempfile.NamedTemporaryFile() as file:
            for field in ["client-certificate-data", "client-key-data"]:
                file.write(base64.b64decode(user[field]) + b"\n")
            file.flush()
            self._tls.load_cert_chain(file.name)

    def kubectl(self, *words, **options) -> str:
        return kubectl(self.kubeconfig, *words, **options)

    def get(self, path: str, timeout: float = 10, server: str | None = None) -> dict:
        """Returns the JSON at `path`. `server` is an `address:port` that overrides the kubeconfig's."""
        deadline = time.monotonic() + timeout
        response, body = self._request(path, timeout, server or self._server)
        # An API server that has restarted refuses the first list of a custom resource, while it fills its cache.
        while response.status == 429 and time.monotonic() < deadline:
            time.sleep(int(response.getheader("Retry-After", "1")))
            response, body = self._request(path, timeout, server or self._server)
        if response.status != 200:
            raise LabError(f"GET {path}: {response.status} {body[:200].decode(errors='replace')}")
        return json.loads(body)

    def patch(self, path: str, change: dict, timeout: float = 10):
        """Applies a merge patch. If it raises, the server may have applied the patch nevertheless."""
        response, body = self._request(path, timeout, self._server, "PATCH", json.dumps(change))
        if response.status != 200:
            raise LabError(f"PATCH {path}: {response.status} {body[:200].decode(errors='replace')}")

    def _request(
        self, path: str, timeout: float, server: str, method: str = "GET", patch: str | None = None
    ) -> tuple[http.client.HTTPResponse, bytes]:
        connection = http.client.HTTPSConnection(server, timeout=timeout, context=self._tls)
        try:
            connection.request(method, path, patch, {"Content-Type": "application/merge-patch+json"} if patch else {})
            response = connection.getresponse()
            return response, response.read()
        except (OSError, http.client.HTTPException) as error:
            raise LabError(f"{method} {path}: {error}") from None
        finally:
            connection.close()

    def items(self, path: str, **options) -> list[dict]:
        return self.get(path, **options)["items"]

    @contextmanager
    def watch(self, path: str, seconds: int):
        """Yields an iterator over the current objects of a collection, and then each new version for `seconds`."""
        with closing(http.client.HTTPSConnection(self._server, timeout=seconds + 10, context=self._tls)) as connection:
            connection.request("GET", f"{path}?watch=true&timeoutSeconds={seconds}")
            response = connection.getresponse()
            if response.status != 200:
                raise LabError(f"watch {path}: {response.status} {response.read(200).decode(errors='replace')}")
            yield (json.loads(line)["object"] for line in response)


def field(value, *path, default=None):
    """Returns a nested field of an object; `default` if any part of the path is missing."""
    for key in path:
        if not isinstance(value, dict) or key not in value:
            return default
        value = value[key]
    return value


def name(resource: dict) -> str:
    return resource["metadata"]["name"]


def is_ready(resource: dict) -> bool:
    conditions = field(resource, "status", "conditions", default=[])
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)
