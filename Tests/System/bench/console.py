"""How long the console takes to serve its pages for a large fleet. `make bench-console` runs it.

A hub gets clusters of three hosts. No agent runs: this script writes the status that hosts and sites would report, and
the hub's own controllers claim the hosts and create the revisions and updates. `history.py` adds a past. The script
then follows the links from `/`, and times one page of each kind, so a new page is measured as soon as another links to
it.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import html
import http.client
import json
import math
import os
import pathlib
import re
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

from . import history
from .rehearsal import documents, manifest, profile, wait

PORT = 17443
API = "/apis/corbel.dev/v1alpha1"
TARGET_MILLISECONDS = 200
# Searches and filters that no link leads to.
START = ["/", "/?search=shop-4", "/?health=healthy&sort=kubernetes", "/hosts?search=shop-4", "/audit?search=shop-4"]


class Hub:
    """A hub, with a connection for each thread."""

    def __init__(self, corbel: str, directory: pathlib.Path, port: int = PORT):
        self.corbel, self.directory, self.port, self.local = corbel, directory, port, threading.local()

    @contextlib.contextmanager
    def serving(self):
        command = [
            self.corbel,
            "serve",
            "--data-dir",
            self.directory,
            "--listen",
            f"127.0.0.1:{self.port}",
            "--heartbeat-timeout",
            "24h",
        ]
        with tempfile.TemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log) as self.process:
            try:
                wait("the hub to respond", self.responds, seconds=180)
                yield
            finally:
                self.process.terminate()

    def responds(self) -> bool:
        try:
            return self.send("GET", "/readyz")[0].status == 200
        except OSError:
            return False

    def connect(self) -> http.client.HTTPSConnection:
        pki = self.directory / "pki"
        context = ssl.create_default_context(cafile=pki / "ca.pem")
        context.load_cert_chain(pki / "admin.pem", pki / "admin.key")
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=context, timeout=300)

    def send(self, method: str, path: str, body: bytes | None = None, headers=()):
        """Returns the response and its body. Downloads and event streams are not read, and have an empty body."""
        connection = getattr(self.local, "connection", None) or self.connect()
        self.local.connection = None
        connection.putrequest(method, path)
        for name, value in (*headers, ("content-length", len(body or b""))):
            connection.putheader(name, value)
        connection.endheaders(body)
        response = connection.getresponse()
        if not response.getheader("content-type", "").startswith(("text/html", "text/plain", "application/json")):
            connection.close()
            return response, b""
        content = response.read()
        self.local.connection = connection
        return response, content

    def call(self, method: str, path: str, body: dict | None = None, headers=()) -> dict:
        media = "application/merge-patch+json" if method == "PATCH" else "application/json"
        data = None if body is None else json.dumps(body).encode()
        # A patch can conflict with the writes of the hub's controllers, and the hub may shed load.
        for attempt in range(10):
            response, content = self.send(method, path, data, (("content-type", media), *headers))
            if response.status < 300:
                return json.loads(content or "{}")
            if response.status not in (409, 429):
                break
            time.sleep(0.1 * attempt)
        raise SystemExit(f"{method} {path} failed with {response.status}: {content[:2000].decode()}")

    def settle(self) -> None:
        """Waits until the hub's controllers have nothing left to do."""

        def seconds() -> float:
            fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
            return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")

        def is_idle() -> bool:
            before = seconds()
            time.sleep(3)
            return seconds() - before < 0.6

        wait("the hub to be idle", is_idle, seconds=1800)

    def resident_megabytes(self) -> int:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) // 1024


class Site:
    """A cluster and its three hosts. Its number decides whether anything is wrong with it."""

    def __init__(self, hub: Hub, number: int, project: str):
        self.hub, self.number, self.project, self.name = hub, number, project, f"shop-{number}"
        self.hosts = [f"{self.name}-{letter}" for letter in "abc"]
        self.objects = f"{API}/namespaces/{project}"
        self.path = f"{self.objects}/edgeclusters/{self.name}"
        self.has_update, self.is_degraded, self.is_unreachable = number % 50 == 1, number % 25 == 2, number % 100 == 3

    def create(self) -> None:
        """Creates a cluster that has pivoted. It is paused until its status says so, or the hub would provision it."""
        for index, host in enumerate(self.hosts):
            self.register(host, f"10.{self.number // 256}.{self.number % 256}.{10 + index}")
        self.hub.call("POST", f"{self.objects}/edgeclusters", self.paused_cluster())
        self.pivot()

    def paused_cluster(self) -> dict:
        cluster = manifest(
            "EdgeCluster",
            self.name,
            {
                "paused": True,
                "profiles": [{"name": "shop", "version": "1.0.0"}],
                "variables": {"network": "first"},
                "pools": [{"name": "control-plane", "role": "control-plane", "hosts": self.hosts}],
            },
        )
        cluster["metadata"]["labels"] = {"region": f"region-{self.number % 12}"}
        return cluster

    def pivot(self) -> None:
        self.hub.call("PATCH", f"{self.path}/status", {"status": self.report()})
        self.hub.call("PATCH", self.path, {"spec": {"paused": False}})

    def register(self, name: str, address: str) -> None:
        host = manifest("EdgeHost", name, {"approved": True})
        host["metadata"]["labels"] = {"site": self.name, "region": f"region-{self.number % 12}"}
        uid = self.hub.call("POST", f"{self.objects}/edgehosts", host)["metadata"]["uid"]
        slot = {"version": f"1.{self.number % 4}.0", "digest": "sha256:" + "0" * 64}
        self.hub.call(
            "PATCH",
            f"{self.objects}/edgehosts/{name}/status",
            {
                "status": {
                    "address": address,
                    "agentVersion": "0.1.0",
                    "agentCapabilities": [
                        "AgentImages",
                        "PodSecurity",
                        "ReservedNamespace",
                        "ImageDigests",
                        "DisruptionRequests",
                    ],
                    "bootID": uid,
                    "os": {"slot": "A", **slot},
                    "slots": {"booted": "A", "committed": "A", "a": {**slot, "state": "Complete"}},
                    "inventory": {
                        "processors": 16,
                        "memoryBytes": 64 << 30,
                        "slotBytes": 8 << 30,
                        "imageRoomBytes": 80 << 30,
                    },
                    "publicKeyDigest": uid.replace("-", "") * 2,
                }
            },
        )
        if not self.is_unreachable:
            user = (
                ("impersonate-user", f"corbel:host:{self.project}:{name}"),
                ("impersonate-group", "corbel:hosts"),
                ("impersonate-group", f"corbel:host-uid:{uid}"),
            )
            self.hub.call("POST", "/registration/v1alpha1/heartbeat", {}, user)

    def report(self) -> dict:
        finding = {"level": "Yellow", "reason": "NodeNotReady", "message": f"the node {self.hosts[2]} is not ready"}
        return {
            "phase": "Running",
            "owner": "Site",
            "epoch": 2,
            "pivot": {"step": "Deleted", "epoch": 2, "digest": "none"},
            "members": self.hosts,
            "controlPlaneMembers": self.hosts,
            "datastoreLeader": self.hosts[0],
            "hosts": 3,
            "readyHosts": 2 if self.is_degraded else 3,
            "kubernetesVersion": f"v1.33.{3 + self.number % 4}",
            "health": {"level": "Yellow", "reasons": [finding]} if self.is_degraded else {"level": "Green"},
        }

    def start(self) -> None:
        """Reports that the site runs the revision that the hub has made, and then changes the spec of some sites."""
        cluster = self.awaited(lambda status: status.get("latestRevision"), "a revision")
        self.hub.call(
            "PATCH",
            f"{self.path}/status",
            {
                "status": {
                    "currentRevision": cluster["status"]["latestRevision"],
                    "membersGeneration": cluster["metadata"]["generation"],
                }
            },
        )
        if self.has_update:
            self.hub.call("PATCH", self.path, {"spec": {"variables": {"network": "second"}}})
            self.awaited(lambda status: status.get("openUpdates"), "an update")

    def awaited(self, condition, what: str) -> dict:
        def holds() -> bool:
            self.cluster = self.hub.call("GET", self.path)
            return bool(condition(self.cluster["status"]))

        wait(f"{self.name} to have {what}", holds, seconds=1800)
        return self.cluster


def sample_plan(hub: Hub, cluster: str, project: str, objects: list[dict]) -> dict:
    """Returns the plan and the forecast of an upgrade of a cluster's OS. `objects` are its packs and its profile."""
    changed = documents(objects).replace("system:1.0.0@sha256:0", "system:1.0.1@sha256:1").replace(": 110", ": 115")
    options = ["--rehearse", "-f", "-", "-o", "json", "-n", project, "--kubeconfig", hub.directory / "admin.kubeconfig"]
    done = subprocess.run([hub.corbel, "plan", cluster, *options], input=changed, capture_output=True, text=True)
    if not done.stdout:
        raise SystemExit(f"corbel plan has failed:\n{done.stderr[-2000:]}")
    plan = json.loads(done.stdout)["clusters"][0]
    plan["forecast"]["findings"] = []
    stored = ("cluster", "title", "impact", "layers", "variables", "hosts", "warnings", "irreversible", "forecast")
    return {key: plan[key] for key in stored}


def fill(hub: Hub, clusters: int, project_count: int) -> None:
    projects = [f"chain-{number}" for number in range(1, project_count + 1)]
    for project in projects:
        hub.call("POST", "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": project}})
        for item in profile(max_pods=110):
            hub.call("POST", f"{API}/namespaces/{project}/{item['kind'].lower()}s", item)
    sites = [Site(hub, number, projects[number % project_count]) for number in range(1, clusters + 1)]
    # The store makes concurrent writes durable together.
    pool = concurrent.futures.ThreadPoolExecutor(32)
    try:
        for verb, step in (("created", Site.create), ("started", Site.start)):
            for done, _ in enumerate(pool.map(step, sites), start=1):
                if done % 500 == 0 or done == clusters:
                    print(f"{verb} {done:,} of {clusters:,} clusters", file=sys.stderr, flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    hub.settle()


def kind_of(url: str) -> str:
    """Returns what the pages have in common that differ only in their object or in the value of a filter."""
    path, _, query = url.partition("?")
    parts = [re.sub(r"^chain-\d+$", "PROJECT", part) for part in path.split("/")]
    path = "/".join(
        "NAME" if before == "PROJECT" or re.search(r"\d", part) else part for before, part in zip(["", *parts], parts)
    )
    names = sorted({name for name, _ in urllib.parse.parse_qsl(query)})
    return path + ("?" + "&".join(names) if names else "")


def crawl(hub: Hub) -> dict[str, str]:
    """Returns the address of one page of each kind, including those that fail."""
    queue, seen, pages = collections.deque(START), set(), {}
    while queue:
        url = queue.popleft()
        kind = kind_of(url)
        # Otherwise, every combination of a list's filters would be a kind.
        if kind in seen or kind.count("&") > 1:
            continue
        seen.add(kind)
        response, content = hub.send("GET", url, headers=[("accept", "text/html")])
        links = [html.unescape(link) for link in re.findall(r'<a [^>]*?href="([^"#]+)', content.decode())]
        if response.status >= 400 or response.status == 200 and b"<html" in content:
            pages[kind] = url
        for link in (*links, response.getheader("location", url)):
            if not urllib.parse.urlsplit(link).netloc:
                queue.append(urllib.parse.urljoin(url, link))
    return pages


def measure(hub: Hub, name: str, url: str, accept: str, runs: int) -> float:
    """Prints a row of the table, and returns the median in milliseconds; infinity if the request fails."""
    times = []
    for _ in range(runs):
        start = time.monotonic()
        response, content = hub.send("GET", url, headers=[("accept", accept)])
        times.append(1000 * (time.monotonic() - start))
        if response.status != 200:
            print(f"{name:56}status {response.status} for {url}", flush=True)
            return math.inf
    median = statistics.median(times)
    print(f"{name:56}{median:>8.0f} ms{max(times):>8.0f} ms{len(content) / 1000:>10,.0f} kB", flush=True)
    return median


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corbel", help="the program to measure, built for release")
    parser.add_argument("--clusters", type=int, default=5000, help="the size of the fleet; each has three hosts")
    parser.add_argument("--projects", type=int, default=10, help="the number of projects that share the clusters")
    parser.add_argument("--runs", type=int, default=11, help="the number of requests for each page")
    parser.add_argument("--directory", help="where to keep the fleet for later runs")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bench-") as directory:
        hub = Hub(options.corbel, pathlib.Path(options.directory or directory) / "hub")
        if not hub.directory.exists():
            with hub.serving():
                fill(hub, options.clusters, options.projects)
                sample = sample_plan(hub, f"shop-{options.projects}", "chain-1", profile(max_pods=110))
            history.add(history.SQLite(hub.directory), sample)
        with hub.serving():
            print("waiting for the work that follows a start", file=sys.stderr, flush=True)
            time.sleep(history.start_seconds(3 * options.clusters))
            hub.settle()
            # The hub has closed this thread's idle connection by now.
            hub.local.connection = None
            pages = crawl(hub)
            print(f"{'':56}{'median':>11}{'worst':>11}{'size':>13}")
            medians = {kind: measure(hub, kind, pages[kind], "text/html", options.runs) for kind in sorted(pages)}
            print(f"the hub's memory: {hub.resident_megabytes():,} MB")
            measure(hub, f"the API's list of {3 * options.clusters:,} hosts", f"{API}/edgehosts", "application/json", 3)
    slow = [kind for kind, median in medians.items() if median > TARGET_MILLISECONDS]
    if slow:
        raise SystemExit(f"failed, or slower than {TARGET_MILLISECONDS} ms: {', '.join(slow)}")


if __name__ == "__main__":
    main()
