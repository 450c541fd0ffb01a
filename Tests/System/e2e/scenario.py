"""Expectations, and the steps that several scenarios share."""

import json
import os
import textwrap
import time
import traceback
from collections.abc import Callable
from contextlib import contextmanager

from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, Lab, Observation, control_plane, edge_cluster, first_wait, health
from corbel_dev.lab.systems import System
from corbel_dev.lab.traffic import Traffic

from . import timings

# Time limits in seconds. They are several times what two cores need, since only a failure reaches them.
SOON = 240
PROVISIONING = 1200
ROLLOUT = 2400
# The longest time for which the API's virtual IP may be unreachable during an update.
API_GAP = int(os.environ.get("API_GAP", 5))
# How often a long wait says what it sees.
PROGRESS_INTERVAL = 30

# The systems besides the first, as arguments of `systems.system`. A scenario lists those that it uses in SYSTEMS,
# and the versions of Kubernetes besides the first in KUBERNETES_IMAGES.
NEXT_SYSTEM = {"version": "1.1.0"}
BROKEN_SYSTEM = {"version": "1.2.0", "broken": True}


class Stopped(Exception):
    """Ends a scenario whose remaining steps depend on an expectation that did not hold."""


class Scenario:
    def __init__(self, lab: Lab):
        self.lab = lab
        #: The seconds that each expectation gets at least, for hosts whose clocks run slowly.
        self.least_timeout = 0
        #: The reasons of a cluster's health that `expect_green` tolerates.
        self.ignored_health: list[str] = []
        self._start = time.monotonic()
        self._has_failed = False
        self._steps: list[timings.Step] = []
        self._last_check = self._start

    def play(self, body: Callable[["Scenario"], None]) -> bool:
        """Returns whether all expectations held. If not, the lab's directory has all logs."""
        try:
            body(self)
        except Stopped:
            pass
        except KeyboardInterrupt:
            self.lab.save_logs()
            raise
        except Exception:
            self.check("the scenario runs to its end", False, traceback.format_exc())
        self.lab.save_logs(with_objects=self._has_failed)
        self.say(f"the longest steps of the scenario:{timings.longest(self._steps)}")
        journals = "".join(file.read_text() for file in self.lab.directory.glob("*/journal.log"))
        if steps := timings.agent_steps(journals):
            self.say(f"the longest steps of its agents:{timings.longest(steps)}")
        return not self._has_failed

    def say(self, text: str, mark: str = "·"):
        line = f"{time.monotonic() - self._start:5.0f} s  {mark} {text}"
        print(line, flush=True)
        with open(self.lab.directory / "scenario.log", "a") as log:
            print(time.strftime("%H:%M:%S"), line, file=log)

    def check(self, what: str, holds: bool, seen: object = ""):
        """Records an expectation. The scenario continues even if it does not hold."""
        self._has_failed |= not holds
        self._steps.append((time.monotonic() - self._last_check, what))
        self._last_check = time.monotonic()
        if holds:
            self.say(f"{what} ({textwrap.shorten(str(seen), 100)})" if seen != "" else what, "✓")
        else:
            self.say(f"{what}\n{textwrap.indent(f'saw: {seen}', 11 * ' ')}", "✗")

    def require(self, what: str, holds: bool, seen: object = ""):
        """Records an expectation. The scenario ends if it does not hold."""
        self.check(what, holds, seen)
        if not holds:
            raise Stopped

    def expect(self, what: str, observe: Callable[[], Observation], seconds: float = SOON):
        """Waits for an expectation to hold. The scenario ends if it does not."""
        due = time.monotonic() + PROGRESS_INTERVAL

        def show(seen):
            nonlocal due
            if time.monotonic() > due:
                due = time.monotonic() + PROGRESS_INTERVAL
                self.say(textwrap.shorten(str(seen), 160), "…")

        self.require(what, *self.lab.wait_until(observe, max(seconds, self.least_timeout), show))

    # Clusters

    def start_hosts(self, count: int) -> list[Host]:
        """Switches on new hosts, and waits until they have registered."""
        hosts = [self.lab.add_host() for _ in range(count)]
        names = [host.name for host in hosts]

        def registered():
            found = self.lab.registered_hosts()
            return set(names) <= set(found), ""

        self.expect(f"the hub registers {', '.join(names)}", registered)
        return hosts

    def create_cluster(self, pools: list[dict], **fields):
        self.lab.hub.apply(edge_cluster(pools, **fields))
        self.expect_green([host for pool in pools for host in pool["hosts"]], PROVISIONING)

    def provision(self, count: int = 3) -> list[Host]:
        """Returns the hosts of a new, green cluster that consists of its control plane."""
        hosts = self.start_hosts(count)
        self.create_cluster([control_plane(hosts)])
        return hosts

    def expect_green(self, nodes: list[str] | None = None, seconds: float = SOON):
        """Waits until the hub calls the cluster healthy and up to date, and the site has exactly these nodes, all of
        them Ready and schedulable. By default, the nodes are all hosts."""
        wanted = sorted(nodes or self.lab.hosts)

        def green():
            cluster = self.lab.cluster()
            conditions = {item["type"]: item["status"] for item in field(cluster, "status", "conditions", default=[])}
            level = health(cluster, self.ignored_health)
            if level != "Green" or conditions.get("UpToDate") != "True":
                return False, f"{first_wait(cluster)}; health {level}"
            if not self.lab.site:
                self.lab.connect()
            found = self.lab.nodes()
            serving = sorted(name(node) for node in found if is_ready(node) and not node["spec"].get("unschedulable"))
            return serving == wanted and len(found) == len(wanted), f"nodes {', '.join(serving)}"

        self.expect("the cluster is green", green, seconds)

    # Updates

    def propose(self, change: list[dict]) -> dict:
        """Plans and applies a change, and returns its ClusterUpdate, which awaits approval."""
        shown = self.lab.hub.attempt("plan", CLUSTER, "-o", "json", "-f", "-", input=documents(change))
        if shown.returncode != 2:
            self.check("`corbel plan` shows a change", False, shown.stderr)
            raise Stopped
        plan = json.loads(shown.stdout)["clusters"][0]
        earlier = {name(update) for update in self.lab.updates()}
        self.lab.hub.apply(*change)

        def pending() -> list[dict]:
            return [update for update in self.lab.updates() if name(update) not in earlier]

        def outline(plan: dict) -> list:
            return [plan.get("impact"), plan.get("hosts"), plan.get("layers"), len(plan.get("settings", []))]

        # Each object of a change may cause an update, which supersedes the one before.
        def is_planned():
            found = pending()[-1]["spec"]["plan"]
            same = outline(found) == outline(plan)
            return same, plan["impact"] if same else [plan, found]

        self.expect("an update awaits approval", lambda: (bool(pending()), " ".join(map(name, pending()))))
        self.expect("it is what `corbel plan` showed", is_planned, 60)
        return pending()[-1]

    def expect_forecast(self, update: dict) -> dict:
        """Waits until the hub has rehearsed an update, and returns the forecast."""
        self.expect("the hub rehearses it", lambda: ("forecast" in self.current(update)["spec"], ""), PROVISIONING)
        forecast = self.current(update)["spec"]["forecast"]
        self.require("it has a forecast", "ending" in forecast, forecast.get("ending", forecast))
        return forecast

    def approve(self, update: dict, *options: str):
        self.lab.hub.corbel("approve", name(update), "--no-wait", "--skip-rehearsal", *options)

    def current(self, update: dict) -> dict:
        """Returns an update as the hub has it now."""
        return self.lab.hub.api.get(f"{CORBEL_API}/clusterupdates/{name(update)}")

    def expect_phase(self, update: dict, phase: str = "Completed", seconds: float = ROLLOUT):
        """Waits until an update is in a phase. It does not wait for one that has halted or ended in another."""

        def is_in_phase():
            now = self.current(update)
            found = field(now, "status", "phase")
            if found != phase and found in ["Completed", "Halted", "Aborted"]:
                self.check(f"the update is {phase}", False, f"{found}: {first_wait(now)}")
                raise Stopped
            return found == phase, first_wait(now)

        self.expect(f"the update is {phase}", is_in_phase, seconds)

    def revert(self, *options: str) -> dict:
        """Reverts the latest change, and returns the update that does so, once the hub has created it."""
        shown = json.loads(
            self.lab.hub.corbel("rollout", "revert", CLUSTER, "--yes", "--no-wait", "-o", "json", *options)
        )

        def found() -> list[dict]:
            return [update for update in self.lab.updates() if update["metadata"]["name"] == shown["update"]]

        self.expect("the hub creates the revert", lambda: (bool(found()), shown["update"]), ROLLOUT)
        return found()[0]

    def roll_out(self, update: dict, *options: str):
        self.approve(update, *options)
        self.expect_phase(update)

    @contextmanager
    def under_traffic(self):
        """Expects that the web application and the API respond for as long as the block runs."""
        with Traffic(self.lab.site) as traffic:
            self.expect("requests reach the web application", lambda: (traffic.succeeded > 0, ""))
            yield
        self.check(
            "no request to the web application fails",
            not traffic.failures,
            "\n".join([f"{traffic.succeeded} succeeded", *traffic.failures[:20]]),
        )
        self.check(
            f"the API's virtual IP is never unreachable for more than {API_GAP} s",
            traffic.longest_api_gap <= API_GAP,
            f"at most {traffic.longest_api_gap:.1f} s, until {traffic.longest_api_gap_end}",
        )

    def host_machines(self) -> dict[str, dict]:
        """Returns the HostMachines at the site, by the names of their hosts."""
        query = "labelSelector=!corbel.dev/copy-for-outdated-agent"
        machines = self.lab.site.items(f"/apis/infrastructure.cluster.x-k8s.io/v1beta1/hostmachines?{query}")
        return {machine["spec"]["hostName"]: machine for machine in machines}

    def expect_system(self, hosts: list[Host], system: System, slot: str):
        """Expects that the hosts run a system from a slot, and have committed that slot."""
        for host in hosts:

            def runs():
                slots = field(self.host_machines().get(host.name), "status", "slots", default={})
                release = host.run("cat", "/usr/lib/os-release")
                is_committed = slots.get("booted") == slots.get("committed") == host.boots[-1].slot == slot
                holds = is_committed and f'IMAGE_VERSION="{system.version}"' in release
                return holds, "" if holds else slots

            self.expect(f"{host.name} runs the system {system.version} and has committed slot {slot}", runs)

    def check_rebooted_in_turn(self, hosts: list[Host], since: float):
        """Checks that each host has rebooted once since a `time.monotonic()`, and no two at the same time."""
        counts = {host.name: sum(boot.started > since for boot in host.boots) for host in hosts}
        self.check("each host has rebooted once", set(counts.values()) == {1}, counts)
        downtimes = sorted((host.boots[-2].ended, host.boots[-1].started) for host in hosts if len(host.boots) > 1)
        in_turn = all(earlier[1] < later[0] for earlier, later in zip(downtimes, downtimes[1:]))
        self.check("no two hosts were down at the same time", in_turn)

    def check_api_servers_exited(self, hosts: list[Host]):
        """Checks that the hosts have stopped API servers, and killed none at the end of its grace period."""
        stops = [stop for host in hosts for stop in timings.stops(host.journal(), "kube-apiserver")]
        seen = ", ".join(f"{ending} after {seconds:.0f} s" for seconds, ending in stops)
        self.check("each API server has exited by itself", {ending for _, ending in stops} == {"exited"}, seen)

    def report_forecast(self, update: dict):
        """Prints how long an update took, beside its forecast."""
        self.say("\n" + textwrap.indent(self.lab.hub.corbel("rollout", "status", name(update)), 11 * " ").rstrip())
