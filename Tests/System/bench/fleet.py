"""What a fleet costs its hubs, at several sizes. `make bench-fleet` runs it.

The program in `fleet/` plays hosts that speak the agent's protocol over TLS, each with its own certificate and
connection. Provisioning and the pivot are left out: the administrator writes the status of a healthy site that has
pivoted, and the hub's controllers claim its hosts and create its revision. `history.py` adds a past. See
docs/development/benchmarks.md.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import json
import math
import pathlib
import random
import signal
import statistics
import sys
import tempfile
import threading
import time

from . import largest
from .console import API
from .fleet_population import PROJECTS, Population, Site, profile
from .fleet_processes import (
    HOSTS_PER_PROCESS,
    Administrator,
    Generators,
    Hub,
    Servers,
    anonymous_bytes,
    bucket_options,
    cpu_seconds,
    follow,
    note,
)
from .rehearsal import manifest

# The format of each column, and its aim for 15,000 hosts at one hub.
COLUMNS = {
    "idle CPU": ("{:.3f} cores", 0.15),
    "memory/host": ("{:.1f} kB", None),
    "connection": ("{:.1f} kB", None),
    "site/day": ("{:.2f} MB", 1),
    "logs": ("{:,.0f} ms", 1000),
    "reconnect": ("{:.1f} s", None),
    "reads p99": ("{:,.0f} ms", 250),
}


def row(title: str, values: dict) -> str:
    cells = ("" if values[name] is None else form.format(values[name]) for name, (form, _) in COLUMNS.items())
    return f"{title:>8}" + "".join(f"{cell:>13}" for cell in cells)


def print_table(rows: list[str]) -> None:
    header = f"{'hosts':>8}" + "".join(f"{name:>13}" for name in COLUMNS)
    print("", header, *rows, row("aim", {name: aim for name, (_, aim) in COLUMNS.items()}), "", sep="\n", flush=True)


class Watch(contextlib.AbstractContextManager):
    """Counts the objects of a collection that change from now on, and then meet a condition."""

    def __init__(self, api: Administrator, plural: str, condition=lambda _: True):
        self.api, self.path, self.condition = api, f"{API}/{plural}", condition
        self.version = api.call("GET", f"{self.path}?limit=1")["metadata"]["resourceVersion"]
        # When each object first met the condition.
        self.names, self.error, self.is_open = {}, None, True
        threading.Thread(target=self.run, daemon=True).start()

    def __exit__(self, *_) -> None:
        self.is_open = False

    def count(self) -> int:
        if self.error:
            raise SystemExit(f"the watch of {self.path} has failed: {self.error}")
        return len(self.names)

    def run(self) -> None:
        try:
            with contextlib.closing(self.api.connect()) as connection:
                while self.is_open:
                    query = f"watch=true&allowWatchBookmarks=true&timeoutSeconds=120&resourceVersion={self.version}"
                    connection.request("GET", f"{self.path}?{query}")
                    for line in connection.getresponse():
                        self.record(json.loads(line))
        except Exception as error:
            self.error = error

    def record(self, event: dict) -> None:
        if event.get("type", "ERROR") == "ERROR":
            raise ValueError(event)
        metadata = event["object"]["metadata"]
        self.version = metadata["resourceVersion"]
        if event["type"] != "BOOKMARK" and self.condition(event["object"]):
            self.names.setdefault(metadata["name"], time.monotonic())


def is_not_reachable(host: dict) -> bool:
    return not any((each["type"], each["status"]) == ("Reachable", "True") for each in host["status"]["conditions"])


class Measurement:
    """The measurements of one size. Each prints its details, and returns its columns of the table."""

    def __init__(self, population: Population, size: int, servers: Servers, generators: Generators):
        self.population, self.size, self.servers, self.generators = population, size, servers, generators
        self.options, self.hosts = population.options, population.hosts(size)

    def report(self, text: str) -> None:
        print(f"{self.size:,} hosts: {text}", flush=True)

    @contextlib.contextmanager
    def counting(self, operation: str, count: int):
        """Reports what each of `count` operations in the block has cost, until the hubs have settled."""

        def totals() -> dict[str, float]:
            counts = self.generators.counts()
            return {"requests": counts["requests"], "bytes": counts["bytes"], **self.servers.etcd_requests()}

        before, times = totals(), {hub.process.pid: cpu_seconds(hub.process) for hub in self.servers.hubs}
        yield
        self.servers.settle(self.size, lambda: self.generators.counts()["jobs"])
        costs = {name: total - before[name] for name, total in totals().items()}
        costs["ms of the hubs' CPU"] = 1000 * sum(
            cpu_seconds(hub.process) - times.get(hub.process.pid, 0) for hub in self.servers.hubs
        )
        self.report(f"{operation}: " + ", ".join(f"{cost / count:,.1f} {name}" for name, cost in costs.items()))

    def columns(self, empty: int) -> dict:
        """`empty` is the memory of hubs without a fleet."""
        unconnected = start(self.servers, self.size)
        with self.counting("a first connection", self.size):
            seconds = self.generators.play(self.servers, self.hosts)
        self.report(f"{self.size / seconds:,.0f} first connections a second")
        self.servers.finish_start(self.size, lambda: self.generators.counts()["jobs"])
        idle = self.idle()
        memory = self.servers.memory()
        self.report(f"{memory / 1e6:,.0f} MB; {unconnected / 1e6:,.0f} MB unconnected, {empty / 1e6:,.0f} MB empty")
        return {
            "memory/host": (memory - empty) / self.size / 1000,
            "connection": (memory - unconnected) / self.size / 1000,
            **idle,
            **self.logs(),
            **(self.failover() if self.servers.etcd else self.restart()),
        }

    def idle(self) -> dict:
        interval, leader = self.generators.sample("heartbeat interval"), self.servers.leader()
        groups = {f"hub {hub.address}" + " (leader)" * (hub is leader): [hub.process] for hub in self.servers.hubs}
        hubs = list(groups)
        groups |= {"etcd": [self.servers.etcd]} if self.servers.etcd else {}
        groups["generators"] = self.generators.processes
        before = {name: sum(map(cpu_seconds, group)) for name, group in groups.items()}
        began, counts = time.monotonic(), [self.generators.counts()]
        for period in range(1, self.options.periods + 1):
            note(f"idle for {interval:.0f} s, period {period} of {self.options.periods}")
            time.sleep(max(0, began + period * interval - time.monotonic()))
            counts.append(self.generators.counts())
        seconds = time.monotonic() - began
        cores = {name: (sum(map(cpu_seconds, group)) - before[name]) / seconds for name, group in groups.items()}
        for name, group in groups.items():
            self.report(f"{name}: {cores[name]:.3f} cores, {sum(map(anonymous_bytes, group)) / 1e6:,.0f} MB")
        if lost := counts[-1]["sessions opened"] - counts[0]["sessions opened"] + self.size - counts[-1]["sessions"]:
            self.report(f"the fleet was not idle: {lost:,} sessions have ended")
        # Only the last period counts, since the headers of a connection's first heartbeat are not compressed yet.
        per_host = (counts[-1]["bytes"] - counts[-2]["bytes"]) / self.size
        self.report(f"{per_host:.0f} bytes for each host in {interval:.0f} s")
        return {"idle CPU": sum(cores[name] for name in hubs), "site/day": 3 * per_host * 86_400 / interval / 1e6}

    def logs(self) -> dict:
        times = []
        for host in random.sample(self.hosts, min(20, self.size)):
            expires = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 900))
            request = json.dumps({"id": host["name"], "expires": expires, "sinceSeconds": 60})
            began = time.time()
            self.servers.hubs[0].api.call(
                "PATCH",
                f"{API}/namespaces/{host['project']}/edgehosts/{host['name']}",
                {"metadata": {"annotations": {"corbel.dev/logs": request}}},
            )
            times.append(1000 * (self.generators.sample(f"receipt of {host['name']}") - began))
        self.report(f"requests for logs: median {statistics.median(times):,.0f} ms, worst {max(times):,.0f} ms")
        return {"logs": max(times)}

    def restart(self) -> dict:
        hub, counts, killed = self.servers.hubs[0], self.generators.counts(), time.monotonic()
        with self.counting("a host's share of a restart", self.size):
            hub.kill()
            hub.start()
            self.servers.started = time.monotonic()
            self.report(f"the hub listens {time.monotonic() - killed:.1f} s after it was killed")
            return self.reconnect(hub, counts, time.monotonic())

    def failover(self) -> dict:
        leader, counts = self.servers.leader(), self.generators.counts()
        survivor = next(hub for hub in self.servers.hubs if hub is not leader)
        with (
            Watch(survivor.api, "edgehosts", is_not_reachable) as marked,
            self.counting("a host's share of a failover", counts[f"sessions at {leader.address}"]),
        ):
            killed = time.monotonic()
            leader.kill()
            self.servers.hubs.remove(leader)
            columns = self.reconnect(leader, counts, killed)
            note(f"{self.servers.leader().address} leads; watching until {self.options.observe} s after the kill")
            time.sleep(max(0, killed + self.options.observe - time.monotonic()))
            self.report(f"{marked.count():,} hosts were marked not Reachable in {time.monotonic() - killed:.0f} s")
        return columns

    def reconnect(self, killed: Hub, before: dict, began: float) -> dict:
        """Waits for the hosts of a hub that was killed. `before` has the counts from when it still ran."""
        lost = before[f"sessions at {killed.address}"]

        def returned() -> int:
            counts = self.generators.counts()
            # At first, some hosts have not noticed their loss.
            return min(counts["sessions opened"] - before["sessions opened"], counts["sessions"] - self.size + lost)

        # In a process of their own, the user's requests do not queue behind those of hosts.
        with self.population.generators(self.size) as user:
            user.start("read", self.servers.hubs, random.sample(self.hosts, min(500, self.size)))
            follow("reconnected hosts", lost, returned)
            seconds = time.monotonic() - began
            times = sorted(1000 * user.sample(f"read {number}") for number in range(max(1, user.counts()["reads"])))
            failures = user.counts()["failed reads"]
        self.report(f"{lost:,} hosts are back after {seconds:.1f} s, with {self.servers.memory() / 1e6:,.0f} MB in use")
        self.report(
            f"{len(times):,} reads meanwhile: median {statistics.median(times):,.0f} ms, "
            f"worst {times[-1]:,.0f} ms, {failures:,} failed attempts"
        )
        return {"reconnect": seconds, "reads p99": times[math.ceil(0.99 * len(times)) - 1]}

    def change_profile(self) -> None:
        """Changes the profile of every project, and starts a rollout in each as soon as all updates exist."""
        self.servers.finish_start(self.size, lambda: self.generators.counts()["jobs"])
        api, clusters, spec = self.servers.hubs[0].api, self.size // 3, profile(max_pods=120)[-1]["spec"]
        opened, updates = self.generators.counts()["sessions opened"], {}

        def record(update: dict) -> bool:
            if update.get("status", {}).get("phase") != "Superseded":
                updates[update["spec"]["clusterName"]] = update
            return "forecast" in update["spec"]

        def approved() -> int:
            return sum("approval" in update["spec"] for update in list(updates.values()))

        with Watch(api, "clusterupdates", record) as forecasts, concurrent.futures.ThreadPoolExecutor() as pool:
            began = time.monotonic()
            for project in PROJECTS:
                api.call("PATCH", f"{API}/namespaces/{project}/clusterprofiles/shop", {"spec": spec})
            urgent = [pool.submit(self.change_cluster, clusters - 1, updates)]
            follow("pending updates", clusters, lambda: len(updates))
            self.report(
                f"{clusters:,} clusters have their update {time.monotonic() - began:.1f} s after a profile change"
            )
            for first, project in enumerate(PROJECTS):
                # A rollout starts with the sites that its author trusts, wherever they are in the hub's order.
                own = [
                    updates[f"shop-{number}"]["metadata"]["name"] for number in range(first, clusters, len(PROJECTS))
                ]
                random.Random(0).shuffle(own)
                api.call(
                    "POST",
                    f"{API}/namespaces/{project}/fleetrollouts",
                    manifest("FleetRollout", "all", {"updates": own}),
                )
            urgent.append(pool.submit(self.change_cluster, clusters - 2, updates))
            waves = None
            deadline = began + self.options.forecast_seconds
            while time.monotonic() < deadline and (waves is None or forecasts.count() < clusters):
                if waves is None and approved() >= len(PROJECTS):
                    waves = time.monotonic() - began
                    self.report(f"the first wave of every project is approved after {waves:.1f} s (aim: 120 s)")
                time.sleep(0.2)
            self.report(
                f"{forecasts.count():,} forecasts and {approved()} approvals after {time.monotonic() - began:.1f} s"
            )
            for moment, seconds in zip(("at once", "when all updates exist"), urgent):
                self.report(f"an urgent change {moment} has its forecast after {seconds.result()} (aim: 10 s)")
        endings = collections.Counter(update["spec"].get("forecast", {}).get("ending") for update in updates.values())
        self.report(f"forecasts by their ending: {dict(endings)}; {self.servers.memory() / 1e6:,.0f} MB in use")
        counts = self.generators.counts()
        if lost := counts["sessions opened"] - opened + self.size - counts["sessions"]:
            raise SystemExit(f"{lost:,} sessions have ended while the hub was busy")

    def change_cluster(self, number: int, updates: dict) -> str:
        """Returns how long a change of one cluster takes to get a forecast. `updates` follows that of each cluster."""
        site, began = Site(self.servers.hubs[0].api, number), time.monotonic()
        site.hub.call("PATCH", site.path, {"spec": {"variables": {"network": "urgent"}}})
        while time.monotonic() < began + self.options.forecast_seconds:
            spec = updates.get(site.name, {}).get("spec", {})
            if "forecast" in spec and spec["plan"]["variables"]:
                return f"{time.monotonic() - began:.1f} s"
            time.sleep(0.1)
        return f"more than {self.options.forecast_seconds} s"


def start(servers: Servers, hosts: int) -> int:
    """Starts all servers, and returns the memory of the hubs once they have settled."""
    servers.start_leader()
    servers.start_hubs(servers.count)
    servers.settle(hosts)
    return servers.memory()


def measure(population: Population, sizes: list[int]) -> None:
    with population.servers(0) as servers:
        empty = start(servers, hosts=0)
    rows = []
    for size in sizes:
        with population.servers(size) as servers, population.generators(size) as generators:
            note(f"measuring {size:,} hosts")
            measurement = Measurement(population, size, servers, generators)
            rows.append(row(f"{size:,}", measurement.columns(empty)))
            print_table(rows)
            if population.options.sites and size == sizes[-1]:
                measurement.change_profile()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corbel", help="the program to measure, built for release")
    parser.add_argument("generator", help="the program that is built from fleet/")
    parser.add_argument("--hosts", type=int, nargs="+", default=[1500, 6000, 15_000], help="the sizes of the fleet")
    parser.add_argument(
        "--seed", type=int, nargs="+", metavar="HOSTS", help="only copy the fleet to these sizes, and start the hubs"
    )
    parser.add_argument("--hubs", type=int, default=1, help="the number of hubs; more than one share an etcd")
    parser.add_argument("--no-sites", dest="sites", action="store_false", help="play only unclaimed hosts")
    parser.add_argument("--directory", help="where to keep the fleet for later runs, and the logs")
    parser.add_argument("--periods", type=int, default=4, help="for how many heartbeat intervals the fleet is idle")
    parser.add_argument(
        "--observe",
        type=int,
        default=90,
        metavar="SECONDS",
        help="for how long hosts are watched after one of several hubs was killed",
    )
    parser.add_argument(
        "--forecast-seconds", type=int, default=900, help="how long to wait for the forecasts of a change"
    )
    options = parser.parse_args()
    if min(*options.hosts, options.hubs, options.periods) < 1:
        parser.error("--hosts, --hubs and --periods must be at least 1")
    if options.sites and any(size % 3 for size in options.hosts):
        parser.error("a site has three hosts: use multiples of 3 for --hosts, or --no-sites")
    if (needed := math.ceil(max(options.hosts) / HOSTS_PER_PROCESS)) > max(1, options.hubs - 1):
        note(f"with 20,000 open files each, it takes --hubs {needed + 1} to hold all hosts after one hub is killed")
    return options


def main() -> None:
    options = parse_options()
    # Unwinding stops the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with contextlib.ExitStack() as stack:
        root = options.directory or stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-"))
        kind = ("sites" if options.sites else "hosts") + ("-etcd" if options.hubs > 1 else "-sqlite")
        directory = pathlib.Path(root, kind).absolute()
        directory.mkdir(parents=True, exist_ok=True)
        has_bucket = options.sites and options.hubs > 1
        hub_options = stack.enter_context(bucket_options(directory / "bucket")) if has_bucket else []
        population = Population(options, directory, hub_options)
        if options.seed:
            largest.measure(population, min(options.hosts), sorted(options.seed))
        else:
            measure(population, sorted(set(options.hosts)))


if __name__ == "__main__":
    main()
