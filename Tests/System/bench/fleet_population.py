"""Grows the fleet of `fleet.py`, and keeps a copy of each size."""

import argparse
import concurrent.futures
import pathlib
import shutil
import subprocess

from . import console, history, rehearsal
from .console import API
from .fleet_processes import Administrator, Generators, Servers, follow, note
from .rehearsal import documents, manifest

PROJECTS = [f"chain-{number}" for number in range(1, 11)]
POD = {
    "metadata": {"labels": {"app": "till"}},
    "spec": {"containers": [{"name": "till", "image": "{{ .Values.image }}"}]},
}
TILL = manifest(
    "Deployment", "till", {"replicas": 2, "selector": {"matchLabels": {"app": "till"}}, "template": POD}, "apps/v1"
)
CHART = {
    "Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
    "values.yaml": "{image: 'till:1', services: [scanner, printer, payments, stock]}",
    "templates/till.yaml": documents([TILL]),
    "templates/services.yaml": "{{ range .Values.services }}\n---\n"
    + documents(
        [
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "{{ . }}"},
                "data": {"settings": "a" * 2000},
            },
            manifest("Service", "{{ . }}", {"selector": {"app": "{{ . }}"}, "ports": [{"port": 80}]}, "v1"),
        ]
    )
    + "\n{{ end }}",
}


def profile(max_pods: int) -> list[dict]:
    """Returns the packs and the profile of `rehearsal.py`, and a layer for CHART whose image follows `max_pods`."""
    *packs, shop = rehearsal.profile(max_pods)
    pack = {"name": "till", "version": "1.0.0"}
    shop["spec"]["layers"].append({"name": "till", "type": "addon", "pack": pack, "values": f"image: till:{max_pods}"})
    return [*packs, shop]


class Site(console.Site):
    """A healthy site. Each step can be repeated."""

    def __init__(self, api: Administrator | None, number: int):
        super().__init__(api, number, PROJECTS[number % len(PROJECTS)])
        self.has_update = self.is_degraded = False

    def create(self) -> None:
        cluster = self.paused_cluster()
        cluster["spec"]["variables"]["network"] = f"10.{self.number // 256}.{self.number % 256}.0/24"
        self.hub.create(f"{self.objects}/edgeclusters", cluster)
        self.pivot()

    def identities(self, is_claimed: bool) -> list[dict]:
        """Describes the hosts to the generator. They connect from one address, as if through the site's router."""
        network = f"{self.number // 256}.{self.number % 256}"
        return [
            {
                "project": self.project,
                "name": name,
                "address": f"10.{network}.{10 + index}",
                "source": f"127.{network}.2",
                "cluster": self.name if is_claimed else "",
                "isLeader": index == 0,
            }
            for index, name in enumerate(self.hosts)
        ]


def copy(source: pathlib.Path, target: pathlib.Path) -> None:
    """Replaces `target`, which is never left incomplete."""
    staging = target.with_name("copying")
    for each in (staging, target):
        shutil.rmtree(each, ignore_errors=True)
    subprocess.run(["cp", "--archive", source, staging], check=True)
    # Otherwise, the copy would be written to the disk during a measurement.
    subprocess.run(["sync", "--file-system", staging], check=True)
    staging.rename(target)


def for_each(what: str, step, items, workers: int = 32) -> None:
    pool = concurrent.futures.ThreadPoolExecutor(workers)
    pending = [pool.submit(step, item) for item in items][::-1]

    def count() -> int:
        while pending and pending[-1].done():
            pending.pop().result()
        return len(items) - len(pending)

    try:
        follow(what, len(items), count)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


class Population:
    """A directory with SIZE/servers and SIZE/keys for each size, and SIZE.partial for one that is still growing."""

    def __init__(self, options: argparse.Namespace, directory: pathlib.Path, hub_options: list[str]):
        self.options, self.directory = options, directory
        # Starting a large fleet takes longer than the default, and hubs would be busy marking the rest unreachable.
        self.hub_options = [*hub_options, "--heartbeat-timeout", "24h"]

    def hosts(self, size: int) -> list[dict]:
        sites = (Site(None, number) for number in range(size // 3 + 1))
        return [host for site in sites for host in site.identities(self.options.sites)][:size]

    def servers(self, size: int) -> Servers:
        """Returns servers on a copy of a fleet, since measuring changes it."""
        if not (self.directory / str(size)).exists():
            self.grow(size)
        copy(self.directory / str(size) / "servers", self.directory / "measured")
        return Servers(self.options.corbel, self.directory / "measured", self.options.hubs, self.hub_options)

    def generators(self, size: int) -> Generators:
        return Generators(self.options.generator, self.directory / str(size) / "keys")

    def grow(self, size: int) -> None:
        if size and not (self.directory / "0").exists():
            self.grow(0)
        saved = [int(path.name) for path in self.directory.iterdir() if path.name.isdigit()]
        partial = self.directory / f"{size}.partial"
        if size and not partial.exists():
            copy(self.directory / str(max(each for each in saved if each < size)), partial)
        (partial / "keys").mkdir(parents=True, exist_ok=True)
        note(f"growing the fleet to {size:,} hosts")
        with Servers(self.options.corbel, partial / "servers", self.options.hubs, self.hub_options) as servers:
            leader = servers.start_leader()
            if size:
                self.add_hosts(servers, partial / "keys", self.hosts(size))
            else:
                self.add_projects(leader.api)
            if size and self.options.sites:
                self.age(servers, size)
        partial.rename(self.directory / str(size))

    def age(self, servers: Servers, size: int) -> None:
        sample = console.sample_plan(servers.hubs[0].api, "shop-0", PROJECTS[0], profile(max_pods=110))
        servers.stop_hubs()
        note("adding the past")
        history.add(servers.store(), sample)
        # The hub signs the revisions, and does whatever it would have done during that month.
        servers.start_hubs(1)
        servers.finish_start(size)
        servers.stop_hubs()
        for title, prefix in (("objects", "/default/"), ("private records", "/.")):
            share = history.kilobytes(servers.store(), prefix) / (size / 3)
            print(f"{size:,} hosts: {share:.1f} kB of {title} for each site", flush=True)

    def add_projects(self, api: Administrator) -> None:
        chart = self.directory / "till"
        for path, text in CHART.items():
            (chart / path).parent.mkdir(parents=True, exist_ok=True)
            (chart / path).write_text(text)
        for project in PROJECTS:
            self.add_project(api, project)

    def add_project(self, api: Administrator, name: str) -> None:
        api.create("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        if not self.options.sites:
            return
        access = ["--namespace", name, "--kubeconfig", api.directory / "admin.kubeconfig"]
        subprocess.run([api.corbel, "pack", "push", self.directory / "till", *access], check=True, capture_output=True)
        for item in profile(max_pods=110):
            api.create(f"{API}/namespaces/{name}/{item['kind'].lower()}s", item)

    def add_hosts(self, servers: Servers, keys: pathlib.Path, hosts: list[dict]) -> None:
        with Generators(self.options.generator, keys) as generators:
            generators.start("register", servers.hubs, hosts)
            follow("registered hosts", len(hosts), lambda: generators.counts()["registered"])
            if self.options.sites:
                self.add_sites(servers.hubs[0].api, len(hosts) // 3)
                # The other hubs start only now, since each follows every write.
                servers.start_hubs(servers.count)
                # The saved clusters include what their hosts report in their first session.
                generators.play(servers, hosts)

    def add_sites(self, api: Administrator, count: int) -> None:
        statuses = {
            cluster["metadata"]["name"]: cluster.get("status", {})
            for project in PROJECTS
            for cluster in api.call("GET", f"{API}/namespaces/{project}/edgeclusters")["items"]
        }
        sites = [Site(api, number) for number in range(count)]
        for what, step, result in (
            ("created clusters", Site.create, "latestRevision"),
            ("running clusters", Site.start, "currentRevision"),
        ):
            for_each(what, step, [site for site in sites if result not in statuses.get(site.name, {})])
