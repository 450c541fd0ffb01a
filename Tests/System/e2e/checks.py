"""Observations and expectations that several scenarios share."""

import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

from corbel_dev.lab import distribution
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CORBEL_API, control_plane, pool
from corbel_dev.lab.network import VIRTUAL_IP
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.traffic import Traffic, fetch

from . import processes
from .scenario import Scenario

# Kubernetes takes a silent node and its pods out of service after 50 s, and may have to elect its own leaders first.
LOST_HOST_OUTAGE = 100


def pools(control: Host, workers: list[Host], **fields) -> list[dict]:
    """Returns the pools of a cluster with one control-plane host. `fields` are those of the pool `workers`."""
    return [control_plane([control]), pool("workers", "worker", workers, **fields)]


def names(hosts: list[Host]) -> list[str]:
    return [host.name for host in hosts]


@contextmanager
def sampling(sample: Callable[[], None], interval: float = 1):
    """Calls `sample` repeatedly while the block runs. A LabError skips that sample."""
    stop = threading.Event()

    def repeat():
        while not stop.is_set():
            with suppress(LabError):
                sample()
            stop.wait(interval)

    with ThreadPoolExecutor() as executor:
        sampler = executor.submit(repeat)
        try:
            yield
        finally:
            stop.set()
        sampler.result()


# Observations


def waits(resource: dict, reason: str) -> list[str]:
    """Returns the messages of what an EdgeCluster or a ClusterUpdate waits for with this reason."""
    return [wait["message"] for wait in field(resource, "status", "waits", default=[]) if wait["reason"] == reason]


def host_phases(update: dict) -> dict[str, str]:
    """Returns how far each host has come in a ClusterUpdate, such as "Prepared"."""
    return {host["name"]: host["phase"] for host in field(update, "status", "hosts", default=[])}


def failed_images(test: Scenario) -> dict[str, list[str]]:
    """Returns the digests of the systems that hosts have marked as failed, by the hosts' names."""
    marks = {host: field(machine, "status", "failedImages") for host, machine in test.host_machines().items()}
    return {host: digests for host, digests in marks.items() if digests}


def edge_host(test: Scenario, host: Host) -> dict:
    return test.lab.hub.api.get(f"{CORBEL_API}/edgehosts/{host.name}")


def slots(host: Host) -> str:
    """Returns the slots of all boots of a host, such as "ABA"."""
    return "".join(boot.slot for boot in host.boots)


def boot_id(host: Host) -> str:
    return host.run("cat", "/proc/sys/kernel/random/boot_id").strip()


def virtual_ip_holders(hosts: list[Host]) -> list[Host]:
    """Returns the hosts that have the API's virtual IP on a network interface."""
    holders = []
    for host in hosts:
        with suppress(LabError):
            if f" {VIRTUAL_IP}/" in host.run("ip", "-oneline", "address"):
                holders.append(host)
    return holders


# Expectations


@contextmanager
def losing_leader(test: Scenario, hosts: list[Host]):
    """Yields the site's leader for the block to strike, and checks what that costs the application and the API."""
    [leader] = virtual_ip_holders(hosts)
    with Traffic(test.lab.site) as traffic:
        test.expect("requests reach the web application", lambda: (traffic.succeeded > 0, ""))
        yield leader
    seconds = len(traffic.outage)
    test.check(f"requests fail for at most {LOST_HOST_OUTAGE} s", seconds <= LOST_HOST_OUTAGE, f"{seconds} s")
    # A lease lasts 15 s, and up to 60 s at an overloaded site.
    test.check("the virtual IP moves within 70 s", traffic.longest_api_gap <= 70, f"{traffic.longest_api_gap:.0f} s")


def check_refused(test: Scenario, what: str, result: subprocess.CompletedProcess, reason: str):
    """Checks that a `Hub.attempt` has failed with a message that contains `reason`."""
    errors = [line for line in result.stderr.splitlines() if reason in line and line.startswith("error:")]
    test.check(what, result.returncode == 1 and bool(errors), errors[0] if errors else result.stderr)


def check_untouched(test: Scenario, what: str, before: processes.Snapshot):
    """Checks that no part of the hosts has restarted. Their pods may have moved."""
    # These two exit when they lose their leases, as they may while etcd elects a leader.
    restarted = before.restarted() - processes.APPLICATIONS - {"kube-controller-manager", "kube-scheduler"}
    test.check(f"nothing has restarted on {what}", not restarted, restarted or "")


def expect_web(test: Scenario, hosts: list[Host]):
    for host in hosts:
        test.expect(f"the web application responds through {host.name}", lambda: ("web-" in fetch(host.address), ""))


def expect_spread(test: Scenario):
    """Expects that a new cluster of several hosts does not run its replicas on the first host alone.

    Spreading ends some of the first pods, so call this before counting restarts."""

    def is_spread(namespace: str, selector: str):
        pods = test.lab.site.items(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}")
        nodes = [pod["spec"]["nodeName"] for pod in pods if is_ready(pod)]
        return len(set(nodes)) > 1, sorted(nodes)

    test.expect("the web application runs on several hosts", lambda: is_spread("web", "app.kubernetes.io/name%3Dweb"))
    if distribution.IS_KUBEADM:
        test.expect("CoreDNS runs on several hosts", lambda: is_spread("kube-system", "k8s-app%3Dkube-dns"))
    budget = "/apis/policy/v1/namespaces/kube-system/poddisruptionbudgets/corbel-coredns"
    test.expect(
        "the budget of CoreDNS allows one disruption",
        lambda: (field(test.lab.site.get(budget), "status", "disruptionsAllowed") == 1, ""),
    )
    expect_no_terminating_pod(test)


def expect_no_terminating_pod(test: Scenario):
    def are_gone():
        pods = [name(pod) for pod in test.lab.site.items("/api/v1/pods") if field(pod, "metadata", "deletionTimestamp")]
        return not pods, pods or ""

    test.expect("no pod is terminating", are_gone)


def expect_rejoined(test: Scenario, hosts: list[Host]):
    """Expects that the nodes are Ready and schedulable in their current boot: a Node keeps the status of the last."""

    def rejoined():
        boots = {
            name(node): node["status"]["nodeInfo"]["bootID"]
            for node in test.lab.nodes()
            if is_ready(node) and not node["spec"].get("unschedulable")
        }
        missing = [host for host in hosts if boots.get(host.name) != boot_id(host)]
        return not missing, f"waiting for {missing}" if missing else ""

    test.expect(f"the cluster has {', '.join(names(hosts))} back, Ready and schedulable", rejoined)


def expect_prepared(test: Scenario, update: dict, hosts: list[Host]):
    def prepared():
        phases = host_phases(test.current(update))
        return all(phases.get(host.name) in ["Prepared", "Draining"] for host in hosts), phases

    test.expect("every host has written the new OS image to its other slot", prepared)


def expect_rolled_back(test: Scenario, update: dict, digest: str, boots: str = "ABA") -> Host:
    """Expects that an update halts because its system has failed on one host, and returns that host.

    `boots` are the slots that this host has then booted."""
    test.expect_phase(update, "Halted")
    entries = test.current(update)["status"]["hosts"]
    reverted = [entry for entry in entries if entry["phase"] == "Reverted" and entry.get("cause") == "Host"]
    test.require("one host has rolled back, by a fault of its own", len(reverted) == 1, reverted or entries)
    host = test.lab.hosts[reverted[0]["name"]]
    test.check(
        f"{host.name} has booted the new OS image once, then the previous one", slots(host) == boots, slots(host)
    )
    expect_rejoined(test, [host])
    marks = failed_images(test)
    test.check(f"only {host.name} has marked the system as failed", marks == {host.name: [f"sha256:{digest}"]}, marks)
    return host


def expect_free(test: Scenario, hosts: list[Host]):
    def free():
        claimed = [host for host in hosts if field(edge_host(test, host), "spec", "consumerRef")]
        return not claimed, f"claimed: {claimed}" if claimed else ""

    test.expect(f"no cluster claims {', '.join(names(hosts))}", free)


def expect_reset(test: Scenario, host: Host):
    def reset():
        files = ["/etc/kubernetes/kubelet.conf", "/etc/kubernetes/pki", "/var/lib/kubelet/pki", "/var/lib/etcd/member"]
        files += ["/var/lib/rancher/k3s", "/var/lib/rancher/rke2", "/var/snap/k8s/common"]
        left = [file for file in files if host.path(file).exists()]
        left += host.run("ctr", "--namespace", "k8s.io", "containers", "list", "--quiet").split()
        left += {process.program for process in processes.running(host)} - {"containerd", "corbel-agent", "kubelet"}
        return not left, left or ""

    test.expect(f"{host.name} is reset: it has no pods, credentials or data of the cluster", reset)
