"""The default project of a scratch hub, used through the command line."""

import base64
import json
import re
import ssl
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ..support.hub import Hub, program

COMMAND_SECONDS = 300
HAS_CHANGES = 2  # the exit code of `corbel plan`
PLACEHOLDER = re.compile(r"\{\{ \.corbel\.secret\.(\S+) \}\}")


class Failure(Exception):
    """A step that did not succeed, and why."""

    def __init__(self, step: str, reason: str):
        super().__init__(f"{step}: {' '.join(reason.split())}")


def manifest(kind: str, name: str, spec: dict) -> dict:
    return {"apiVersion": "corbel.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


class Project:
    def __init__(self, hub: Hub):
        self._hub = hub

    def corbel(self, *arguments, objects: list[dict] = None, code: int = 0) -> dict:
        """Returns the output of a command that reads `objects` from its input, and exits with `code`."""
        if objects is None:
            objects = []
        command = [self._hub.program, *arguments, "--kubeconfig", self._hub.kubeconfig, "-o", "json"]
        text = "\n".join(map(json.dumps, objects))
        try:
            done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=COMMAND_SECONDS)
        except subprocess.TimeoutExpired:
            raise Failure(arguments[0], f"no result after {COMMAND_SECONDS} s") from None
        if done.returncode != code:
            error = done.stderr.partition("error: ")[2].partition("hint: ")[0]
            reason = error or f"exit code {done.returncode}: {done.stderr}"
            raise Failure(arguments[0], reason)
        return json.loads(done.stdout)

    def apply(self, objects: list[dict]):
        self.corbel("apply", "--no-wait", "-f", "-", objects=objects)

    def plan(self, objects: list[dict]) -> dict:
        """Returns the plan of the one cluster among the objects."""
        return self.corbel("plan", "-f", "-", objects=objects, code=HAS_CHANGES)["clusters"][0]

    def update(self, objects: list[dict]):
        """Applies a change to the cluster, as one that runs, and waits for the revision that its plan names."""
        status = {"currentRevision": self.corbel("get", "edgecluster", "site")["status"]["latestRevision"]}
        self._request("/apis/corbel.dev/v1alpha1/namespaces/default/edgeclusters/site/status", {"status": status})
        plan = self.plan(objects)
        self.apply(objects)
        deadline = time.monotonic() + COMMAND_SECONDS
        while self.corbel("get", "edgecluster", plan["cluster"])["status"]["latestRevision"] != plan["toRevision"]:
            if time.monotonic() > deadline:
                raise Failure("apply", f"the cluster does not get the planned revision {plan['toRevision']}")
            time.sleep(0.2)

    def layers(self, cluster: str) -> list[dict]:
        """Returns the layers of an applied cluster's revision."""
        deadline = time.monotonic() + COMMAND_SECONDS
        while "latestRevision" not in (status := self.corbel("get", "edgecluster", cluster).get("status", {})):
            if time.monotonic() > deadline:
                raise Failure("apply", f"the cluster has no revision: {status.get('conditions')}")
            time.sleep(0.2)
        return self.corbel("get", "clusterrevision", status["latestRevision"])["spec"]["layers"]

    def rendered(self, cluster: str, only: list[str] | None = None) -> list[dict]:
        """Returns the objects of an applied cluster's layers as its site would apply them, with secrets."""
        layers = [item for item in self.layers(cluster) if "content" in item and (not only or item["layer"] in only)]
        return [item for layer in layers for item in self._objects(layer, cluster)]

    def _objects(self, layer: dict, cluster: str) -> list[dict]:
        text = json.dumps(self._request(f"/v2/default/content/blobs/{layer['content']['digest']}")["manifests"])
        if layer.get("secretKeys"):
            data = self.corbel("get", "secret", f"{cluster}.layer.{layer['layer']}")["data"]
            text = PLACEHOLDER.sub(lambda found: json.dumps(base64.b64decode(data[found[1]]).decode())[1:-1], text)
        return json.loads(text)

    def _request(self, path: str, patch: dict | None = None) -> dict:
        request = urllib.request.Request(
            self._hub.url + path,
            patch and json.dumps(patch).encode(),
            method="PATCH" if patch else "GET",
            headers={"Authorization": f"Bearer {self._hub.token()}", "Content-Type": "application/merge-patch+json"},
        )
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=self._hub.ca)) as response:
            return json.load(response)


@contextmanager
def scratch_project() -> Iterator[Project]:
    with tempfile.TemporaryDirectory(prefix="corbel-corpus-") as directory:
        hub = Hub(program(), Path(directory)).start()
        try:
            yield Project(hub)
        finally:
            hub.kill()
