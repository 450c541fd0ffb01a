"""Mutates every field of every kind at a running hub, opens the console's pages, and restarts the hub.

`make fuzz` runs it in a network namespace that has only loopback; see docs/development/fuzzing.md."""

import json
import os
import re
import ssl
import tempfile
from dataclasses import dataclass
from pathlib import Path
from random import Random

import pytest

from ..browser import catalogue
from ..browser.catalogue import manifest
from ..browser.fleet import API, PROJECT, Fleet, Shop
from ..support.seed import SEED
from . import pages, values
from .client import Client, Finding

# The peak of the debug build's memory in kB, several times what it needs.
MEMORY_LIMIT = 1_500_000
# The number of requests after which the hub is restarted, and the next ones go to a new hub.
ROUND = 10_000
JSON, JSON_PATCH = [("content-type", "application/json")], [("content-type", "application/json-patch+json")]
EDITOR = [("impersonate-user", "ada"), ("impersonate-group", "operators")]
OTHER_PATHS = [
    "/session",
    "/setup",
    "/registration/v1alpha1/hosts",
    f"/plan/v1/namespaces/{PROJECT}/check",
    f"{API}/edgehosts",
    "/v2/_catalog",
    *(f"/v2/{PROJECT}/a/{end}" for end in ["blobs/uploads/", "manifests/a", "tags/list"]),
    f"/software/v1alpha1/{PROJECT}",
    "/registration/v1alpha1/history",
    *(
        f"/sites/v1alpha1/{kind}/{PROJECT}/a/{end}"
        for kind, end in [("clusters", "api/v1/pods"), ("hosts", "journal"), ("pods", "a/a/log"), ("recordings", "a")]
    ),
]


@dataclass
class Kind:
    collection: str
    schema: dict
    #: The object that each mutation starts from.
    sample: dict


class Round:
    def __init__(self, hub: Fleet, random: Random):
        self.hub, self.random = hub, random
        self.client, self.anonymous = connect(hub), connect(hub, is_administrator=False)
        self.shop = populate(hub)
        host = self.client.get(f"{self.shop.objects}/edgehosts/{self.shop.hosts[0]}")["metadata"]
        self.host = [
            ("impersonate-user", f"corbel:host:{PROJECT}:{host['name']}"),
            ("impersonate-group", "corbel:hosts"),
            ("impersonate-group", f"corbel:host-uid:{host['uid']}"),
        ]

    def run(self, count: int):
        kinds = list(self._kinds())
        fields = [
            (kind, path)
            for kind in kinds
            for path in values.fields(kind.schema)
            if path[0] != "metadata" or path[1:] in [("labels", "*"), ("annotations", "*")]
        ]
        known = pages.crawl(self.client, "/", count // 25)
        for index in range(count * 8 // 10):
            if index % len(fields) == 0:
                self.random.shuffle(fields)
            kind, path = fields[index % len(fields)]
            own = [page.path for page in known if kind.sample["metadata"]["name"] in page.path]
            if self._write(kind, path) and own and "corbel.dev" in kind.collection:
                pages.Page(self.client, self.random.choice(own))
        for client in [self.client, self.anonymous]:
            pages.mutate_requests(client, OTHER_PATHS, count // 20, self.random)
        pages.submit_forms(self.client, pages.crawl(self.client, "/", count // 25), count // 10, self.random)
        peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.hub.process.pid}/status").read_text())[1])
        if peak > MEMORY_LIMIT:
            raise Finding(f"the hub has used {peak} kB of memory")
        self.hub.stop()
        self.hub.start()
        # The controllers start with every stored object, and have to come through to this one.
        self.hub.call("POST", f"{API}/tenants", manifest("Tenant", "last", {}))
        self.shop.awaited(f"{API}/tenants/last", "status", "conditions")
        self.hub.create("last--default", manifest("EdgeCluster", "last", new_cluster(["last"])))
        self.shop.awaited(f"{API}/namespaces/last--default/edgeclusters/last", "status", "conditions")
        pages.crawl(self.client, "/", count // 100)
        self.hub.stop()
        print(
            f"{len(kinds)} kinds, {len(fields)} fields, {peak // 1000} MB at most; responses:",
            dict(sorted((self.client.statuses + self.anonymous.statuses).items())),
            flush=True,
        )

    def _write(self, kind: Kind, path: tuple) -> bool:
        """Returns whether the hub has accepted a mutation. The administrator tries what the others may not write."""
        changed, value = values.mutated(kind.sample, kind.schema, path, self.random)
        label, target = f"{path} = {value!r:.200}", f"{kind.collection}/{kind.sample['metadata']['name']}"
        top = path[:2] if path[0] == "metadata" else path[:1]
        patch = [
            {"op": "add", "path": "/" + "/".join(top), "value": changed[top[0]][top[1]] if top[1:] else changed[top[0]]}
        ]
        request = "PATCH", target + "/status" * (path[0] == "status"), patch, JSON_PATCH
        # Only a new object can have another value in an immutable field.
        if path[0] != "status" and self.random.random() < 0.3:
            request = "POST", kind.collection, changed | {"metadata": {"generateName": "mutant-"}}, JSON
        method, url, body, headers = request
        for actor in [self.host if path[0] == "status" else EDITOR, []]:
            status, _ = self.client.send(method, url, json.dumps(body).encode(), headers + actor, label)
            if status not in (401, 403, 429):
                break
        return status in (200, 201)

    def _kinds(self):
        for version, entry in self.client.get("/openapi/v3")["paths"].items():
            models = self.client.get(entry["serverRelativeURL"])["components"]["schemas"]
            for resource in self.client.get(f"/{version}")["resources"]:
                if "/" in resource["name"] or "patch" not in resource["verbs"]:
                    continue
                schema = next(model for name, model in models.items() if name.endswith("." + resource["kind"]))
                is_account = resource["kind"] in ("User", "Team", "APIKey", "Session", "IdentityProvider")
                scope = f"/namespaces/{'corbel-system' if is_account else PROJECT}" * resource["namespaced"]
                kind = Kind(f"/{version}{scope}/{resource['name']}", inlined(schema, models), {})
                kind.sample = self._sample(kind, resource["namespaced"], version.partition("/")[2], resource["kind"])
                yield kind

    def _sample(self, kind: Kind, is_namespaced: bool, version: str, name: str) -> dict:
        head = {"apiVersion": version, "kind": name}
        if is_namespaced and (items := self.client.get(kind.collection)["items"]):
            return head | self.random.choice(items[:2])
        spec = {key: values.ordinary(member) for key, member in kind.schema["properties"].items() if key == "spec"}
        sample = values.ordinary(kind.schema) | spec | head | {"metadata": {"name": "fuzz"}}
        self.client.send("POST", kind.collection, json.dumps(sample).encode(), JSON)
        return sample


def inlined(schema, models: dict):
    """Returns a schema without references."""
    if not isinstance(schema, dict):
        return schema
    if reference := schema.get("allOf", [schema])[0].get("$ref"):
        return inlined(models[reference.rpartition("/")[2]], models)
    return {key: inlined(value, models) for key, value in schema.items()}


def connect(hub: Fleet, is_administrator: bool = True) -> Client:
    tls = ssl.create_default_context(cafile=hub.ca)
    if is_administrator:
        tls.load_cert_chain(hub.data / "pki/admin.pem", hub.data / "pki/admin.key")
    return Client("127.0.0.1", hub.port, tls)


def new_cluster(hosts: list[str]) -> dict:
    return {
        "profiles": Shop.profiles("2.4.0", "3.1.0"),
        "variables": {"storeNumber": "1000"},
        "network": {"controlPlaneEndpoint": {"host": "10.200.0.10"}},
        "pools": [{"name": "control-plane", "role": "control-plane", "hosts": hosts}],
    }


def populate(hub: Fleet) -> Shop:
    """Creates a cluster that the hub provisions, and returns one that has pivoted and has a pending update."""
    hub.set_password()
    hub.add_project(PROJECT, catalogue.objects())
    hub.create("corbel-system", manifest("User", "ada", {}))
    hub.add_settings()
    hub.add_host(PROJECT, "depot-1", "10.200.0.11")
    hub.create(PROJECT, manifest("EdgeCluster", "depot", new_cluster(["depot-1"])))
    return Shop(hub, "bremen", "pending", 1).open()


def test_hub_survives_mutated_requests():
    requests = int(os.environ.get("REQUESTS") or 100_000)
    if Path("/proc/net/route").read_text().splitlines()[1:]:
        pytest.fail("the hub would connect to the mutated addresses. Run `make fuzz-hub`, which isolates it")
    for seed, done in enumerate(range(0, requests, ROUND), SEED):
        print(f"SEED={seed}: ", end="", flush=True)
        with tempfile.TemporaryDirectory() as directory:
            hub = Fleet(Path(directory)).start()
            try:
                Round(hub, Random(seed)).run(min(ROUND, requests - done))
            except (Finding, AssertionError, OSError) as finding:
                hub.kill()
                log = hub.log.read_text()
                start = found.start() if (found := re.search(r".*(Fatal error|\*\*\* Signal)", log)) else -4000
                pytest.fail(f"{log[start:][:4000]}\nerror: {finding}", pytrace=False)
