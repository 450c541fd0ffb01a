"""Records the responses of an API server, in a form in which those of two servers can be compared."""

import base64
import json
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import requests
import yaml

TIMEOUT_SECONDS = 60
ABSENT = "(absent)"
UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# The requests themselves contain times in 2001 and 2099.
TIME = re.compile(r"(?!2001|2099)\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
AGE = re.compile(r"^\d+s$")
GENERATED_NAME = re.compile(r"(?<=generated-)[bcdfghjklmnpqrstvwxz2456789]{5}\b")
#: How to sort the lists whose order has no meaning.
ORDERS = {
    "managedFields": lambda entry: (entry["manager"], entry["operation"], entry.get("subresource", "")),
    "causes": lambda cause: (cause.get("field", ""), cause["message"]),
    "subresources": lambda entry: entry["subresource"],
}


class Server:
    """An API server, as the user of a kubeconfig."""

    def __init__(self, kubeconfig: Path, directory: Path):
        content = yaml.safe_load(kubeconfig.read_text())
        settings = content["clusters"][0]["cluster"] | content["users"][0]["user"]

        def file(name: str) -> str:
            (directory / name).write_bytes(base64.b64decode(settings[f"{name}-data"]))
            return str(directory / name)

        self._url = settings["server"]
        self._session = requests.Session()
        self._session.trust_env = False
        self._session.verify = file("certificate-authority")
        self._session.cert = (file("client-certificate"), file("client-key"))

    def send(
        self,
        method: str,
        path: str,
        body: Any = None,
        content_type: str = "application/json",
        accept: str = "application/json",
        **query,
    ) -> requests.Response:
        """A `body` that is a string is sent as it is."""
        # The servers' administrators have different names, which some objects record.
        headers = {
            "Accept": accept,
            "Content-Type": content_type,
            "User-Agent": "test",
            "Impersonate-User": "ada",
            "Impersonate-Group": "system:masters",
        }
        data = body if body is None or isinstance(body, str) else json.dumps(body)
        return self._session.request(
            method, self._url + path, params=query, data=data, headers=headers, stream=True, timeout=TIMEOUT_SECONDS
        )

    def wait_for(self, path: str, condition: Callable[[requests.Response], bool]):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition(response := self.send("GET", path)):
            assert time.monotonic() < deadline, f"{path} is still {response.text}"
            response.close()
            time.sleep(0.05)


class Transcript:
    """Sends requests, and keeps each response under the name of its step."""

    def __init__(self, server: Server, namespace: str):
        self.server = server
        self.namespace = namespace
        self.steps: dict[str, Any] = {}
        self._versions: set[str] = set()

    def send(self, step: str, method: str, path: str, body: Any = None, **options) -> Any:
        """Returns the body of the response."""
        response = self.server.send(method, path, body, **options)
        is_json = response.headers.get("Content-Type", "").startswith("application/json")
        result = response.json() if is_json else response.text
        self.record(step, {"code": response.status_code, "warning": response.headers.get("Warning"), "body": result})
        return result

    def watch(self, step: str, path: str, count: int, **options) -> list[dict]:
        """Returns the first `count` events of a watch."""
        with self.server.send("GET", path, watch="true", **options) as response:
            assert response.ok, response.text
            events = [json.loads(line) for _, line in zip(range(count), response.iter_lines(chunk_size=None))]
        self.record(step, {"events": events})
        return events

    def record(self, step: str, value: Any):
        assert step not in self.steps, f"the case has two steps named {step}"
        self.steps[step] = self._normalized(value)

    def _normalized(self, value: Any, key: str = "") -> Any:
        if isinstance(value, dict):
            if value.get("kind", "").endswith(("List", "Table")) or value.get("type") == "BOOKMARK":
                value = _without_store_version(value)
            return {UID.sub("(uid)", name): self._normalized(value[name], name) for name in sorted(value)}
        if isinstance(value, list):
            items = sorted(value, key=ORDERS[key]) if key in ORDERS else value
            return [self._normalized(item, key) for item in items]
        return self._normalized_text(value, key) if isinstance(value, str) and value else value

    def _normalized_text(self, text: str, key: str) -> str:
        if key == "continue":
            return "(token)"
        if key == "resourceVersion" and text.isdigit():
            # This shows whether a request has written anything.
            is_new = text not in self._versions
            self._versions.add(text)
            return "(new version)" if is_new else "(earlier version)"
        for pattern, replacement in [(UID, "(uid)"), (TIME, "(time)"), (AGE, "(age)"), (GENERATED_NAME, "(suffix)")]:
            text = pattern.sub(replacement, text)
        return text


def _without_store_version(value: dict) -> dict:
    """The version of a list or a bookmark depends on unrelated writes."""
    if "object" in value:
        return value | {"object": _without_store_version(value["object"])}
    if not value.get("metadata", {}).get("resourceVersion"):
        return value
    return value | {"metadata": value["metadata"] | {"resourceVersion": "(version)"}}


@dataclass(frozen=True)
class Difference:
    case: str
    step: str
    #: The hub's status code, if the step is a single response.
    code: int | None
    #: The place in the response, such as `body.items.0.metadata.name`.
    field: str
    hub: Any
    kubernetes: Any

    def __str__(self) -> str:
        return f"{self.case}, {self.step}: {self.field} is {self.hub!r} at the hub, {self.kubernetes!r} in Kubernetes"


def differences(case: str, hub: Transcript, kubernetes: Transcript) -> Iterator[Difference]:
    assert list(hub.steps) == list(kubernetes.steps)
    for step, ours in hub.steps.items():
        theirs = kubernetes.steps[step]
        if ours.get("code") != theirs.get("code"):
            yield Difference(case, step, ours["code"], "code", ours["code"], theirs["code"])
            continue
        for path, left, right in _unequal_fields(ours, theirs, []):
            yield Difference(case, step, ours.get("code"), ".".join(path), left, right)


def _unequal_fields(left: Any, right: Any, path: list[str]) -> Iterator[tuple]:
    if isinstance(left, dict) and isinstance(right, dict):
        for key in sorted(left.keys() | right.keys()):
            yield from _unequal_fields(left.get(key, ABSENT), right.get(key, ABSENT), path + [key])
    elif isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
        for index, pair in enumerate(zip(left, right)):
            yield from _unequal_fields(*pair, path + [str(index)])
    elif left != right:
        yield path, left, right
