"""For two hours, a cluster under traffic takes random updates and faults, loses no write, and recovers without help.

MINUTES changes the time, and SEED repeats the events of an earlier run, though not their exact moments."""

import itertools
import os
import random
import time
from collections import defaultdict
from pathlib import Path

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import API
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import FIRST_VERSION
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as execute
from corbel_dev.lab.traffic import Traffic

from ...support.seed import SEED
from .. import checks
from ..scenario import NEXT_SYSTEM, PROVISIONING, Scenario

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]
SECONDS = 60 * float(os.environ.get("MINUTES") or 120)
# In the last part of the time, neither the hub nor an agent restarts, so that a leak can accumulate.
CALM = 0.25
# By how much a resource may exceed its earlier peak at the end of that part: a share, and an amount.
GROWTH = {"memory (MB)": (0.25, 8), "open files": (0.25, 20), "disk (MB)": (0.25, 200)}
# For how many seconds requests may fail in a round. The time without power counts too, and is at most 90 s.
BUDGETS = {
    "kill_agent": 0,
    "reboot": 0,
    "cut_uplink": 0,
    "kill_hub": 0,
    "partition": checks.LOST_HOST_OUTAGE,
    "cut_power": checks.LOST_HOST_OUTAGE,
    "cut_site_power": 90 + 180,
}


def prepare(directory: Path):
    systems.write_programs(directory / "bin")


def run(test: Scenario):
    lab = test.lab
    test.say(f"SEED={SEED} repeats these events")
    hosts = test.provision()
    events, usage = Events(test, hosts), Usage(test, hosts)
    ledgers = [Ledger("the site", lab.site), Ledger("the hub", lab.hub.api)]
    with (
        Traffic(lab.site) as traffic,
        checks.sampling(usage.sample, 15),
        checks.sampling(ledgers[0].write),
        checks.sampling(ledgers[1].write),
    ):
        while usage.progress < 1:
            failures = len(traffic.failures)
            before = len(traffic.outage)
            fault = events.run_next(is_calm=usage.progress > 1 - CALM)
            test.expect_green(seconds=PROVISIONING)
            checks.expect_rejoined(test, hosts)
            # Kubernetes may evict a host's pods just as it returns. That is a cost of this round, not of the next.
            checks.expect_no_terminating_pod(test)
            checks.expect_web(test, hosts)
            seconds = len(traffic.outage) - before
            seen = f"{seconds} s {' '.join(traffic.failures[failures:][:1])}"
            test.check(f"{fault} costs at most {BUDGETS[fault]} s of requests", seconds <= BUDGETS[fault], seen)
    for ledger in ledgers:
        test.expect(f"{ledger.title} accepts writes", lambda: (ledger.write(), f"{ledger.acknowledged} in all"))
        test.check(f"{ledger.title} has lost no acknowledged write", not ledger.losses, ledger.losses or "")
    test.say(f"{traffic.succeeded} requests to the web application succeeded, and {len(traffic.failures)} failed")
    (lab.directory / "failed-requests.log").write_text("\n".join(traffic.failures))
    usage.check()


class Ledger:
    """A counter in a ConfigMap. It must never be lower than what the server has acknowledged."""

    PATH = "/api/v1/namespaces/default/configmaps/ledger"

    def __init__(self, title: str, api: API):
        self.title, self.acknowledged, self.losses, self._api = title, 0, [], api
        api.kubectl("create", "configmap", "ledger", "--from-literal", "count=0")

    def write(self) -> bool:
        stored = self._api.get(self.PATH, timeout=5)
        count = int(stored["data"]["count"])
        if count < self.acknowledged:
            self.losses.append(f"{time.strftime('%H:%M:%S')}: {count} after {self.acknowledged}")
        # With the version, a request that has timed out cannot set the counter back later.
        metadata = {"resourceVersion": stored["metadata"]["resourceVersion"]}
        self._api.patch(self.PATH, {"metadata": metadata, "data": {"count": str(count + 1)}}, timeout=5)
        self.acknowledged = count + 1
        return True


class Events:
    """Each round has a fault, and most have an update that the fault strikes."""

    def __init__(self, test: Scenario, hosts: list[Host]):
        self.test, self.lab, self.hosts, self.random = test, test.lab, hosts, random.Random(SEED)
        self.versions = (f"2.0.{number}" for number in itertools.count())
        self.lab.hub.publish(systems.system(**NEXT_SYSTEM))
        self.systems = itertools.cycle([NEXT_SYSTEM["version"], FIRST_VERSION])
        self.agents = itertools.cycle([self.lab.publish_agent(self.lab.directory / "bin/corbel-agent"), None])
        self.pod_limits = itertools.count(120)

    def run_next(self, is_calm: bool) -> str:
        """Returns the name of the fault."""
        updates = [self.application, self.kubelet, None] + ([] if is_calm else [self.agent, self.os_image])
        faults = [self.partition, self.cut_uplink]
        faults += [] if is_calm else [self.kill_agent, self.reboot, self.cut_power, self.cut_site_power, self.kill_hub]
        change, fault, host = self.random.choice(updates), self.random.choice(faults), self.random.choice(self.hosts)
        delay, duration = self.random.uniform(0, 60), self.random.uniform(5, 90)
        update = change and self.test.propose(change(next(self.versions)))
        if update:
            self.test.say(f"an update of the {change.__name__.replace('_', ' ')} starts")
            self.test.approve(update)
            # The moment is the point of the test, so there is no condition to wait for.
            time.sleep(delay)
        self.test.say(fault.__doc__.format(host=host.name, seconds=f"{duration:.0f} s"))
        fault(host, duration)
        if update:
            self.test.expect_phase(update)
        return fault.__name__

    def application(self, version: str) -> list[dict]:
        return self.lab.change(version, web={"values": f"greeting: Release {version}"})

    def kubelet(self, version: str) -> list[dict]:
        values = f"cluster:\n  config:\n    kubeletConfiguration:\n      maxPods: {next(self.pod_limits)}\n"
        return self.lab.change(version, k8s={"values": values})

    def agent(self, version: str) -> list[dict]:
        return self.lab.agent_change(version, next(self.agents))

    def os_image(self, version: str) -> list[dict]:
        return self.lab.change(version, os={"pack": {"name": "system", "version": next(self.systems)}})

    def _on_running(self, host: Host, *command: str):
        """The update may just be rebooting the host."""
        self.test.expect(f"{host.name} runs `{' '.join(command)}`", lambda: (True, host.run(*command)))

    def kill_agent(self, host: Host, _):
        """the agent of {host} is killed"""
        self._on_running(host, "systemctl", "kill", "--signal=KILL", "corbel-agent")

    def reboot(self, host: Host, _):
        """a user restarts {host}"""
        self.lab.hub.corbel("host", "restart", host.name, timeout=PROVISIONING)

    def cut_power(self, host: Host, seconds: float):
        """{host} has no power for {seconds}"""
        host.cut_power()
        time.sleep(seconds)
        host.power_on()

    def cut_site_power(self, _, seconds: float):
        """the site has no power for {seconds}"""
        for host in self.hosts:
            host.cut_power()
        time.sleep(seconds)
        for host in self.hosts:
            host.power_on()

    def partition(self, host: Host, seconds: float):
        """{host} is cut off from all others for {seconds}"""
        for is_partitioned, pause in [(True, seconds), (False, 0)]:
            # A host that is rebooting has no cable.
            self.test.expect(
                "the switch changes", lambda: (True, network.set_partitioned(host.name, is_partitioned) or "")
            )
            time.sleep(pause)

    def cut_uplink(self, _, seconds: float):
        """the site does not reach the hub for {seconds}"""
        for is_up, pause in [(False, seconds), (True, 0)]:
            for host in self.hosts:
                network.set_uplink(host.address, is_up)
            time.sleep(pause)

    def kill_hub(self, _, seconds: float):
        """the hub is killed, and is down for {seconds}"""
        self.lab.hub.kill()
        time.sleep(seconds)
        self.lab.hub.start()


class Usage:
    """What the hub and the agents use over time. The agents count as one, since any of them may lead."""

    def __init__(self, test: Scenario, hosts: list[Host]):
        self._test, self._hosts, self._start = test, hosts, time.monotonic()
        self._samples: dict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)

    @property
    def progress(self) -> float:
        return (time.monotonic() - self._start) / SECONDS

    def sample(self):
        hub = self._test.lab.hub
        self._record("the hub", Path(f"/proc/{hub.pid}"), execute("du", "-sm", hub.data))
        for host in self._hosts:
            pid = host.run("systemctl", "show", "-P", "MainPID", "corbel-agent").strip()
            # These have the data of workloads and the changes to the slots, and are not the agent's.
            size = host.run("du", "-smx", "--exclude=state", "--exclude=system", "/var/lib/corbel/")
            self._record("an agent", host.path(f"/proc/{pid}"), size)

    def _record(self, program: str, process: Path, size: str):
        try:
            status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
            values = [int(status["RssAnon"].split()[0]) / 1000, len(os.listdir(process / "fd")), int(size.split()[0])]
        except (OSError, KeyError) as error:
            raise LabError(f"{program} is not running") from error
        with open(self._test.lab.directory / "usage.tsv", "a") as log:
            print(f"{self.progress:.3f}", program, *values, sep="\t", file=log)
        for resource, value in zip(GROWTH, values):
            self._samples[program, resource].append((self.progress, value))

    def check(self):
        for (program, resource), samples in self._samples.items():
            early = max(value for progress, value in samples if progress < 1 - CALM)
            late = max(value for progress, value in samples if progress > 1 - CALM / 2)
            share, amount = GROWTH[resource]
            self._test.check(
                f"{resource} of {program} levels off",
                late <= early * (1 + share) + amount,
                f"at most {early:.0f} before the calm, and {late:.0f} at its end",
            )
