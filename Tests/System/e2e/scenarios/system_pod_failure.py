"""While kube-proxy fails on one host, an approved update takes no host down. It continues after the repair."""

import json

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import wait_until

from .. import checks, processes
from ..scenario import NEXT_SYSTEM, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]
# How long the update has to stay blocked. It would otherwise cordon a node within a second.
BLOCKED_SECONDS = 30


def run(test: Scenario):
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    system = systems.system(**NEXT_SYSTEM)
    update = test.propose(test.lab.system_change(system))

    test.say(f"the file of kube-proxy on {worker.name} is no longer executable")
    restart_proxy(test, worker, mode=0o644)
    test.expect("kube-proxy keeps crashing there", lambda: crashes(test, worker))
    pod = name(proxy(test, worker))
    test.approve(update, "--downtime")
    checks.expect_prepared(test, update, hosts)

    def explained():
        waits = json.loads(test.lab.hub.corbel("explain", name(update), "-o", "json"))["waits"]
        messages = "; ".join(wait["message"] for wait in waits)
        return f"{pod} on {worker.name} is not ready" in messages, messages

    test.expect(f"`corbel explain` says that the update waits for {pod}", explained)

    def disrupted():
        rebooted = [host for host in hosts if checks.slots(host) != "A"]
        found = rebooted or [name(node) for node in test.lab.nodes() if node["spec"].get("unschedulable")]
        return bool(found), found or ""

    is_disrupted, seen = wait_until(disrupted, BLOCKED_SECONDS)
    test.check("no host is cordoned or rebooted meanwhile", not is_disrupted, seen)

    test.say("the file is repaired")
    restart_proxy(test, worker, mode=0o755)
    test.expect_phase(update)
    test.expect_system(hosts, system, "B")
    test.expect_green()
    checks.expect_web(test, hosts)


def proxy(test: Scenario, host: Host) -> dict:
    """Returns the pod of kube-proxy on a host, or an empty object."""
    query = f"labelSelector=k8s-app%3Dkube-proxy&fieldSelector=spec.nodeName%3D{host.name}"
    return next(iter(test.lab.site.items(f"/api/v1/namespaces/kube-system/pods?{query}")), {})


def restart_proxy(test: Scenario, host: Host, mode: int):
    """Sets the mode of the program in its unpacked image, and replaces its pod."""
    files = list(host.path("/var/lib/containerd").glob("*/snapshots/*/fs/usr/local/bin/kube-proxy"))
    assert files, f"{host.name} has no unpacked image of kube-proxy"
    for file in files:
        file.chmod(mode)
    test.lab.site.kubectl("delete", "pod", "-n", "kube-system", name(proxy(test, host)))


def crashes(test: Scenario, host: Host):
    pod = proxy(test, host)
    restarts = sum(status["restartCount"] for status in field(pod, "status", "containerStatuses", default=[]))
    runs = any(process.program == "kube-proxy" for process in processes.running(host))
    return restarts > 0 and not is_ready(pod) and not runs, f"{restarts} restarts"
