"""Three control-plane hosts and a worker move to the next Kubernetes within its skew policy, without a reboot."""

import re
from dataclasses import dataclass

from corbel_dev.lab import programs, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import FIRST_VERSION, control_plane, pool
from corbel_dev.lab.network import API_PORT
from corbel_dev.lab.shell import LabError

from .. import checks, etcd, processes
from ..scenario import Scenario
from . import snapshots
from .provision import check_cluster

OLD, NEW = programs.KUBERNETES, programs.NEXT_KUBERNETES
KUBERNETES_IMAGES = [NEW]
STARTS_WITH_OS_RUNTIME = True
# The components of a control-plane host that may use its own API server, with their kubeconfigs.
KUBECONFIGS = {
    "kubelet": "kubelet.conf",
    "kube-controller-manager": "controller-manager.conf",
    "kube-scheduler": "scheduler.conf",
}


def run(test: Scenario):
    hosts = test.start_hosts(4)
    control = hosts[:3]
    test.create_cluster([control_plane(control), pool("workers", "worker", hosts[3:])])
    update = test.propose(test.lab.kubernetes_change(systems.kubernetes(NEW)))
    expect_containerd(test, {host.name: 1 for host in hosts})
    check_plan(test, update)

    boots = [checks.boot_id(host) for host in hosts]
    upgrade(test, update, hosts, control, OLD, NEW)
    expect_containerd(test, {host.name: 2 for host in hosts})
    test.check_api_servers_exited(control)
    check_no_pulls(test)
    check_snapshot(test)
    etcd.expect_members(test, control)
    test.expect_system(hosts, systems.system(FIRST_VERSION), "A")
    test.check("no host has rebooted", [checks.boot_id(host) for host in hosts] == boots)
    check_cluster(test, hosts, NEW)
    test.report_forecast(update)


def upgrade(test: Scenario, update: dict, hosts: list[Host], control: list[Host], old: str, new: str):
    """Rolls out an update from one version of Kubernetes to another, under traffic and within the skew policy."""
    skew = SkewMonitor(test, hosts, control, old, new)
    skew.sample()
    with test.under_traffic(), checks.sampling(skew.sample):
        test.roll_out(update)
        test.expect_green()
        test.expect(f"every component on every host runs {new}", skew.is_finished)
    skew.check()
    served = {test.lab.site.get("/version", server=f"{host.address}:{API_PORT}")["gitVersion"] for host in control}
    test.check(f"every API server reports {new}", served == {f"v{new}"}, served)


def expect_containerd(test: Scenario, majors: dict[str, int]):
    """The OS image has containerd 1, and the new Kubernetes image has containerd 2."""

    def runs():
        found = {name(node): field(node, "status", "nodeInfo", "containerRuntimeVersion") for node in test.lab.nodes()}
        return all(found[host].startswith(f"containerd://{major}.") for host, major in majors.items()), found

    test.expect(f"containerd has the major versions {majors}", runs)


def check_plan(test: Scenario, update: dict):
    messages = [finding["message"] for finding in test.expect_forecast(update).get("findings", [])]
    test.check(
        "the hub has read the versions of containerd from the images",
        any(re.match(r"containerd 1\.\S+ to 2\.", message) for message in messages),
        messages,
    )


def check_no_pulls(test: Scenario):
    """The site has no registry, so any pull fails. Events last for an hour, and so cover the whole update."""
    events = test.lab.site.items("/api/v1/events", timeout=60)
    present = sum(event.get("reason") == "Pulled" for event in events)
    pulls = {
        f"{event['involvedObject']['name']}: {event['message']}"
        for event in events
        if re.search("(?i)ErrImage|ImagePullBackOff|pull(ing)? image", event.get("message", ""))
    }
    test.check(
        "no pod has ever waited for an image",
        present > 0 and not pulls,
        "\n".join(sorted(pulls)) or f"{present} containers found theirs on the host",
    )


def check_snapshot(test: Scenario):
    found = snapshots.states(test.lab.hub.api)
    saved = [name for name, state in found.items() if ".before-" in name and state == "Stored"]
    test.check("etcd was saved before the upgrade", len(saved) == 1, found)
    for snapshot in saved:
        snapshots.check_archive(test, snapshot, snapshots.hub_key(test))


@dataclass(frozen=True)
class Component:
    host: str
    program: str
    version: str
    #: Whether it talks only to the API server on its own host.
    is_local: bool = False

    @property
    def minor(self) -> int:
        return int(self.version.split(".")[1])

    def __str__(self) -> str:
        return f"{self.program} {self.version} on {self.host}"


def violations(servers: list[Component], clients: list[Component]) -> list[str]:
    """Applies https://kubernetes.io/releases/version-skew-policy/ to the components that run at one moment."""
    found = [f"{one} is far ahead of {other}" for one in servers for other in servers if one.minor > other.minor + 1]
    for client in clients:
        reachable = [server for server in servers if server.host == client.host or not client.is_local]
        found += [f"{client} is newer than {server}" for server in reachable if client.minor > server.minor]
    return found


class SkewMonitor:
    """Judges the processes on the hosts, since the versions in Nodes and pods lag behind them."""

    def __init__(self, test: Scenario, hosts: list[Host], control: list[Host], old: str, new: str):
        self._test, self._hosts, self._control = test, hosts, control
        self._old = old
        self._new = new
        self._versions = {
            (program, (programs.kubernetes(version) / program).stat().st_size): version
            for program in processes.KUBERNETES
            for version in [old, new]
        }
        self._seen: set[tuple[str, str, str]] = set()
        self._violations: set[str] = set()
        self._samples = 0

    def sample(self):
        # API servers only get newer, so reading them last cannot make a client seem ahead of them.
        clients = [item for item in self._components(self._hosts) if item.program != "kube-apiserver"]
        servers = [item for item in self._components(self._control) if item.program == "kube-apiserver"]
        self._seen |= {(item.host, item.program, item.version) for item in clients + servers}
        self._samples += 1
        for violation in set(violations(servers, clients)) - self._violations:
            self._violations.add(violation)
            self._test.say(violation, "!")

    def is_finished(self):
        missing = self._all(self._new) - self._seen
        old = [str(item) for item in self._components(self._hosts) if item.version != self._new]
        return not missing and not old, old or missing or ""

    def check(self):
        unseen = self._all(self._old) - self._seen
        self._test.check(f"the samples include every component at {self._old} too", not unseen, unseen or "")
        self._test.check(
            "the versions were within the skew policy at every moment",
            not self._violations,
            "\n".join(sorted(self._violations)) or f"{self._samples} samples",
        )

    def _all(self, version: str) -> set[tuple[str, str, str]]:
        return {
            (host.name, program, version)
            for host in self._hosts
            for program in (processes.KUBERNETES if host in self._control else ["kubelet", "kube-proxy"])
        }

    def _components(self, hosts: list[Host]) -> list[Component]:
        return [
            Component(
                host.name,
                process.program,
                self._versions[process.program, process.size],
                host in self._control and uses_own_server(host, process.program),
            )
            for host in hosts
            for process in processes.running(host)
            if process.program in processes.KUBERNETES
        ]


def uses_own_server(host: Host, program: str) -> bool:
    if program not in KUBECONFIGS:
        return False
    try:
        kubeconfig = host.path(f"/etc/kubernetes/{KUBECONFIGS[program]}").read_text()
    except OSError as error:
        raise LabError(f"{host.name}: {error}") from None
    if "server" not in kubeconfig:
        raise LabError(f"kubeadm is writing the kubeconfig of {program} on {host.name}")
    return any(f"https://{address}:{API_PORT}" in kubeconfig for address in [host.address, "127.0.0.1"])
