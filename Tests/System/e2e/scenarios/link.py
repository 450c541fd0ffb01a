"""An idle site costs almost no traffic, the hub's requests arrive at once, and a worker carries the leader's link."""

import re
import time

from corbel_dev.lab import network, programs
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.shell import run as run_command

from .. import checks
from ..scenario import Scenario

# Two heartbeats of each host.
IDLE_SECONDS = 100
DAILY_BYTES = 1_000_000


def run(test: Scenario):
    hosts = leader, *workers = test.start_hosts(3)
    test.create_cluster(checks.pools(leader, workers))
    requests_arrive(test, leader)
    through_workers(test, leader)
    restart(test, workers[0])
    idle(test, hosts)


def requests_arrive(test: Scenario, leader: Host):
    """The times include the start of the command, and all that it does."""
    kubectl = programs.kubernetes(programs.KUBERNETES) / "kubectl"
    for words, expected in [
        (["host", "logs", leader.name], "connected to the hub"),
        (["connect", CLUSTER, "--", kubectl, "get", "nodes"], leader.name),
    ]:
        start = time.monotonic()
        output = test.lab.hub.corbel(*words)
        test.check(f"`corbel {' '.join(words[:2])}` works", expected in output, f"{time.monotonic() - start:.1f} s")


def through_workers(test: Scenario, leader: Host):
    def last_session() -> str:
        return re.findall(r"(?:not )?connected to the hub.*", leader.run("journalctl", "-u", "corbel-agent"))[-1]

    network.set_uplink(leader.address, is_up=False)
    test.expect(
        "without its uplink, the leader connects through a worker",
        lambda: ("through=" in last_session(), last_session()),
    )
    test.roll_out(test.propose(test.lab.change("1.0.1", web={"values": "replicas: 2"})))
    requests_arrive(test, leader)
    network.set_uplink(leader.address, is_up=True)
    test.expect(
        "with its uplink, it connects by itself again",
        lambda: (last_session().startswith("connected") and "through=" not in last_session(), ""),
    )


def restart(test: Scenario, host: Host):
    boot = field(checks.edge_host(test, host), "status", "bootID")
    test.lab.hub.corbel("host", "restart", host.name)
    test.check("`corbel host restart` works", field(checks.edge_host(test, host), "status", "bootID") != boot)
    test.expect_green()


def idle(test: Scenario, hosts: list[Host]):
    """A site is not idle yet while its reported usage settles, or it uploads its first snapshot."""
    samples = [(time.monotonic(), payloads(test, hosts))]

    def is_quiet():
        now, after = time.monotonic(), payloads(test, hosts)
        samples.append((now, after))
        start, before = max((sample for sample in samples if now - sample[0] >= IDLE_SECONDS), default=samples[0])
        daily = sum(count - before.get(peer, 0) for peer, count in after.items()) * 86_400 / (now - start)
        holds = now - start >= IDLE_SECONDS and before.keys() == after.keys() and len(after) == len(hosts)
        return holds and daily <= DAILY_BYTES, f"{len(after)} connections, {daily / 1e6:.2f} MB a day"

    test.expect("each host holds one connection, and the site moves at most 1 MB a day", is_quiet, 900)


def payloads(test: Scenario, hosts: list[Host]) -> dict[str, int]:
    """Returns the TCP payload of each connection between the hub and a host, in both directions."""
    lines = run_command("ss", "-HOtin", "state", "established", f"sport = :{test.lab.hub.port}").splitlines()
    counts = {line.split()[3]: sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", line))) for line in lines}
    return {peer: count for peer, count in counts.items() if peer.split(":")[0] in [host.address for host in hosts]}
