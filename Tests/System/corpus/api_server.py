"""Asks a real kube-apiserver whether it accepts objects."""

import http.client
import json
import ssl
import threading
import time
import urllib.parse

from corbel_dev.control_plane import ControlPlane

from .project import Failure

DEFINITION = "CustomResourceDefinition"
# The server refuses other objects while these are missing, and a dry run does not create them.
PREREQUISITES = ("Namespace", DEFINITION, "ServiceAccount", "PriorityClass")
WAIT_SECONDS = 60


class APIServer:
    """Threads may share it: their checks run one after another, because packs define the same kinds."""

    def __init__(self, control_plane: ControlPlane):
        tls = ssl.create_default_context(cafile=control_plane.directory / "ca.crt")
        tls.load_cert_chain(control_plane.directory / "admin.crt", control_plane.directory / "admin.key")
        server = json.loads(control_plane.kubeconfig.read_text())["clusters"][0]["cluster"]["server"]
        self._connection = http.client.HTTPSConnection(urllib.parse.urlsplit(server).netloc, context=tls)
        self._lock = threading.Lock()
        self._resources: dict[tuple[str, str], dict] = {}

    def check(self, objects: list[dict]):
        """Creates the prerequisites among the objects, and applies the others by server-side dry run.

        Removes what it has created, except for Namespaces and their accounts, which would take a controller."""
        with self._lock:
            self._connection.close()  # The server closes a connection that is idle.
            self._resources.clear()
            created, refusals = [], []
            for item in (item for kind in PREREQUISITES for item in objects if item["kind"] == kind):
                if refusal := self._create(item):
                    refusals.append(refusal)
                elif item["kind"] in (DEFINITION, "PriorityClass"):
                    created.append(item)
            try:
                for definition in (item for item in created if item["kind"] == DEFINITION):
                    self._wait(f"{definition['metadata']['name']} is not served", lambda: self._serves(definition))
                others = [item for item in objects if item["kind"] not in PREREQUISITES]
                refusals += filter(None, (self._apply(item, "&dryRun=All") for item in others))
            finally:
                self._remove(created)
        if refusals:
            raise Failure("dry run", refusals[0] + (f" (and {len(refusals) - 1} more)" if refusals[1:] else ""))

    def _create(self, item: dict) -> str | None:
        refusal = self._apply(item)
        if refusal or item["kind"] != "Namespace":
            return refusal
        # As the controller manager would.
        metadata = {"name": "default", "namespace": item["metadata"]["name"]}
        return self._apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})

    def _apply(self, item: dict, options: str = "") -> str | None:
        """Returns the reason if the server refuses the object."""
        title = f"{item['kind']} {item['metadata']['name']}"
        if not (path := self._path(item)):
            return f"{title}: the server has no such kind in {item['apiVersion']}"
        code, response = self._request("PATCH", f"{path}?fieldManager=corpus&force=true{options}", item)
        return f"{title}: {response['message']}" if code >= 300 else None

    def _remove(self, objects: list[dict]):
        for item in objects:
            self._request("DELETE", self._path(item))
            # The finalizer lists the definition's objects, which fails without its conversion webhook.
            self._request("PATCH", self._path(item), {"metadata": {"finalizers": None}}, "application/merge-patch+json")
        for item in objects:
            self._wait(f"{item['metadata']['name']} remains", lambda: self._request("GET", self._path(item))[0] == 404)

    def _serves(self, definition: dict) -> bool:
        spec = definition["spec"]
        versions = [version["name"] for version in spec["versions"] if version["served"]]
        return all(self._resource(f"{spec['group']}/{version}", spec["names"]["kind"]) for version in versions)

    def _path(self, item: dict) -> str | None:
        if not (resource := self._resource(item["apiVersion"], item["kind"])):
            return None
        metadata = item["metadata"]
        namespace = f"/namespaces/{metadata.get('namespace') or 'default'}" if resource["namespaced"] else ""
        return urllib.parse.quote(f"{prefix(item['apiVersion'])}{namespace}/{resource['name']}/{metadata['name']}")

    def _resource(self, api_version: str, kind: str) -> dict | None:
        if (api_version, kind) not in self._resources:
            for resource in self._request("GET", prefix(api_version))[1].get("resources", []):
                if "/" not in resource["name"]:
                    self._resources[api_version, resource["kind"]] = resource
        return self._resources.get((api_version, kind))

    def _request(
        self, method: str, path: str, body: dict | None = None, content_type: str = "application/apply-patch+yaml"
    ) -> tuple[int, dict]:
        headers = {"Content-Type": content_type} if body else {}
        self._connection.request(method, path, body and json.dumps(body, ensure_ascii=False).encode(), headers)
        response = self._connection.getresponse()
        text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") else {"message": text}

    @staticmethod
    def _wait(problem: str, condition):
        deadline = time.monotonic() + WAIT_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                raise Failure("dry run", f"{problem} after {WAIT_SECONDS} s")
            time.sleep(0.05)


def prefix(api_version: str) -> str:
    return f"/apis/{api_version}" if "/" in api_version else f"/api/{api_version}"
