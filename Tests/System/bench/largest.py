"""Finds the largest aged fleet that hubs hold on this machine. `make bench-fleet BENCH='--seed HOSTS...'` runs it.

Growing a fleet through the API takes hours at these sizes. So the sites of a small fleet are copied into further
projects, directly in the store. The copies have no keys, so only the original hosts connect. Their revisions keep
the signatures of the originals. At its first start, a hub resolves every new cluster, as it does after an upgrade.
"""

import json
import re
import time

from . import history
from .fleet_population import PROJECTS, Population, for_each
from .fleet_processes import Servers, cpu_seconds, follow

QUIET_SECONDS = 20
SITE_KINDS = "edgeclusters edgehosts clusterrevisions clusterupdates etcdsnapshots timelines usagehistories".split()


def copied(value: bytes, number: int) -> tuple[str, bytes]:
    """Returns the key and the value of an object in the copy of its project."""
    value = re.sub(rb'"(chain-\d+)"', rb'"copy-%d-\1"' % number, value)
    value = re.sub(rb'"uid":"\w{4}', b'"uid":"%04x' % number, value)
    return history.key(json.loads(value)), value


def add_copies(population: Population, servers: Servers, numbers: range) -> None:
    projects = [f"copy-{number}-{project}" for number in numbers for project in PROJECTS]
    for_each("projects", lambda name: population.add_project(servers.hubs[0].api, name), projects, workers=4)
    servers.stop_hubs()
    store = servers.store()
    originals = [
        value
        for plural in SITE_KINDS
        for project in PROJECTS
        for value in store.values(f"{history.OBJECTS}{plural}/{project}/")
    ]
    for_each("copies", lambda number: store.put(copied(value, number) for value in originals), numbers, workers=1)


def start(servers: Servers, hosts: int, title: str) -> None:
    """Starts all hubs, and reports what it takes until they have no more work."""
    began = time.monotonic()
    servers.start_hubs(servers.count)
    listening = time.monotonic() - began
    servers.leader()
    # A hub also rests while the lease of its predecessor runs out.
    servers.settle(hosts, quiet_seconds=QUIET_SECONDS)
    settled = time.monotonic() - began - QUIET_SECONDS
    print(
        f"{hosts:,} hosts, {title}: listening after {listening:.0f} s, settled after {settled:.0f} s, "
        f"with {sum(cpu_seconds(hub.process) for hub in servers.hubs):.0f} s of CPU; {servers.memory_by_process()}",
        flush=True,
    )


def measure(population: Population, original: int, sizes: list[int]) -> None:
    """Grows the fleet of `original` hosts to each size in turn. It fails at the size that the machine cannot hold."""
    with population.servers(original) as servers:
        servers.start_leader()
        count = 1
        for size in sizes:
            numbers = range(count, count := max(count, size // original))
            add_copies(population, servers, numbers)
            hosts = count * original
            start(servers, hosts, "first start")
            servers.stop_hubs()
            start(servers, hosts, "restart")
            with population.generators(original) as generators:
                began = time.monotonic()
                generators.start("play", servers.hubs, population.hosts(original))
                follow("sessions", original, lambda: generators.counts()["sessions"])
                print(f"{hosts:,} hosts: {original:,} of them connect in {time.monotonic() - began:.0f} s", flush=True)
