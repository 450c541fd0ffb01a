"""What keeps a hub running, or brings it back. `make test` runs these in user, mount and network namespaces."""

import hashlib
import json
import os
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest.mock import patch

from ..browser import catalogue
from ..browser.catalogue import manifest
from ..browser.fleet import API, Fleet
from .pages import BROWSER
from .test_hub_api import JSON, connect, new_cluster

EMPTY = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"generateName": "a"}}


class SurvivalTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hub = Fleet(self.directory)

    def start(self):
        self.addCleanup(self.hub.start().kill)
        self.client = connect(self.hub)

    def create(self, path: str, item: dict, headers=()) -> tuple[int, str]:
        return self.client.send("POST", path, json.dumps(item).encode(), [*JSON, *headers])

    def push(self, blob: bytes) -> tuple[int, str]:
        digest = hashlib.sha256(blob).hexdigest()
        return self.client.send("POST", f"/v2/default/a/blobs/uploads/?digest=sha256:{digest}", blob)

    def wait(self, holds):
        deadline = time.monotonic() + 120
        while not holds():
            assert time.monotonic() < deadline
            time.sleep(0.1)

    def test_combining_marks_and_extreme_values_are_refused(self):
        self.start()
        marks = "a" + "\u0301\u0316" * 700_000 + "="
        for client in [connect(self.hub, is_administrator=False), self.client]:
            assert client.send("POST", "/session", marks.encode(), BROWSER)[0] in (400, 401)
        cluster = new_cluster(["a"])
        cluster["pools"][0]["replicas"] = -(2**63)
        for field, collection, item in [
            ("replicas", "edgeclusters", manifest("EdgeCluster", "a", cluster)),
            ("annotations", "edgehosts", manifest("EdgeHost", "a", {}, annotations={"a": "a" * 262_000})),
            ("spec.url", "packregistries", manifest("PackRegistry", "a", {"url": "https://192.0.2.1:99999"})),
        ]:
            status, text = self.create(f"{API}/namespaces/default/{collection}", item)
            assert (status, field in text) == (422, True), text

    def test_an_editor_cannot_claim_a_host(self):
        self.start()
        self.hub.post_form("/settings/roles/new", kind="User", subject="ada", scope="default", role="edit")
        host = manifest("EdgeHost", "a", {"consumerRef": {"name": "shop"}})
        _, text = self.create(f"{API}/namespaces/default/edgehosts", host, [("impersonate-user", "ada")])
        assert "only the hub claims hosts" in text

    def test_a_tenant_stops_at_its_quotas(self):
        self.start()
        for limit, status, attempt in [
            ("storageGiB", 413, lambda: self.push(os.urandom(8))),
            ("uploads", 429, lambda: self.push(os.urandom(8))),
            ("objects", 403, lambda: self.create("/api/v1/namespaces/default/configmaps", EMPTY)),
        ]:
            for maximum, expected in [(0, status), (100, 201)]:
                self.hub.call("PATCH", f"{API}/tenants/default", {"spec": {"limits": {limit: maximum}}})
                assert attempt()[0] == expected, limit

    def test_the_hub_feeds_the_watchdog(self):
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind(str(self.directory / "notify"))
        systemd.settimeout(60)
        with patch.dict(os.environ, NOTIFY_SOCKET=systemd.getsockname(), WATCHDOG_USEC="400000"):
            self.start()
        assert [systemd.recv(64) for _ in range(3)] == [b"WATCHDOG=1"] * 3

    def test_objects_can_be_removed_without_controllers(self):
        self.hub.options = ["--no-controllers"]
        self.start()
        self.hub.create("default", manifest("EdgeCluster", "a", new_cluster(["a"])))
        self.hub.call("DELETE", f"{API}/namespaces/default/edgeclusters/a")
        assert self.client.get("/apis/coordination.k8s.io/v1/leases")["items"] == []

    def test_a_full_disk_is_freed_through_the_api(self):
        self.hub.data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=80m,mode=700", "disk", self.hub.data], check=True)
        self.addCleanup(subprocess.run, ["umount", self.hub.data])
        self.start()
        self.wait((self.hub.data / "reserve/7").exists)
        assert self.push(bytes(10 << 20))[0] == 201
        subprocess.run(["cp", "/dev/zero", self.hub.data / "filler"], stderr=subprocess.DEVNULL)

        def write() -> tuple[int, str]:
            return self.create("/api/v1/namespaces/default/configmaps", EMPTY)

        self.wait(lambda: "no changes are accepted" in write()[1])
        subprocess.run(
            [self.hub.program, "registry", "gc", "--grace-period", "0s", "--kubeconfig", self.hub.kubeconfig],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        assert write()[0] == 201

    def test_a_backup_that_lacks_the_registry_displaces_no_complete_one(self):
        self.start()
        self.hub.add_project("shops", catalogue.objects())
        self.hub.create("shops", manifest("EdgeCluster", "a", new_cluster(["a"])))
        self.wait(lambda: self.client.get(f"{API}/clusterrevisions")["items"])
        target = self.directory / "backups"
        command = [self.hub.program, "backup", "--data-dir", self.hub.data, "--to", target, "--keep", "1"]
        subprocess.run(command, check=True, capture_output=True)
        (self.hub.data / "registry").rename(self.directory / "unmounted")
        assert "missing" in subprocess.run(command, capture_output=True, text=True).stderr
        assert sorted("partial" in file.name for file in target.iterdir()) == [False, True]
