"""A site shuts down in order, from the hub and then without it, and starts by itself when its power returns."""

import json
import time

from corbel_dev.lab.api import is_ready
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER

from .. import alerts, checks, etcd
from ..scenario import Scenario

NAMESPACE = "ledger"
DATA = "/var/lib/kubelet/ledger"
# Longer than the 20 s that the kubelet gives a pod when its node shuts down.
FLUSH_SECONDS = 25


def run(test: Scenario):
    hub = test.lab.hub
    hosts = test.provision()
    start_pods(test, hosts)
    alerts.make_prompt(test)
    before = placement(test)
    start = time.monotonic()
    result = hub.attempt("cluster", "shutdown", CLUSTER, "--yes", "--timeout", "3m", "--back-in", "3m")
    test.say(result.stderr + result.stdout)
    test.require("`corbel cluster shutdown` succeeds", result.returncode == 0)
    expect_off(test, hosts, start, 180)
    test.check("the hub shows the site as shut down", "was shut down" in (text := hub.corbel("explain", CLUSTER)), text)
    test.check("that raises no alert", not (seen := alerts.firing(test) - {"ResourceUsage"}), seen)
    test.expect("an overdue return does", lambda: ("SiteUnreachable" in (seen := alerts.firing(test)), seen), 240)

    for host in hosts[:2]:
        host.power_on()
    test.expect("the API responds once etcd has a quorum", lambda: (bool(test.lab.nodes()), ""))
    # Kubernetes later evicts the web application from a host that is late, since it tolerates that for only 20 s.
    test.check("every pod is where it was", placement(test) == before, placement(test).items() ^ before.items())
    hosts[2].power_on()
    checks.expect_rejoined(test, hosts)
    test.expect_green()
    moved = [name for name, _ in placement(test).items() ^ before.items() if not name.startswith("web-")]
    test.check("the pods with Kubernetes' default tolerations stay there", not moved, moved or "")
    steps = [(hosts[0], "till-hook"), (hosts[0], "till"), (hosts[1], "disk")]
    times = [int(host.run("stat", "--format=%Y", f"{DATA}/{name}")) for host, name in steps]
    is_ordered = times[0] + FLUSH_SECONDS <= times[1] <= times[2]
    test.check("the application had its hook and its grace period before storage stopped", is_ordered, times)
    test.expect("the site has taken a snapshot", lambda: ("shutdown-" in hub.corbel("get", "etcdsnapshots"), ""))

    test.say("the hub is gone, and a UPS has power for one minute")
    hub.kill()
    start = time.monotonic()
    hosts[1].run("corbel-agent", "shutdown", "--timeout", "1m")
    expect_off(test, hosts, start, 65)
    for host in hosts:
        host.power_on()
    checks.expect_rejoined(test, hosts)
    etcd.expect_members(test, hosts)
    checks.expect_web(test, hosts)


def expect_off(test: Scenario, hosts: list[Host], start: float, limit: int):
    test.expect("all hosts switch themselves off", lambda: (not any(host.has_power for host in hosts), ""), limit)
    seconds = max(host.boots[-1].ended for host in hosts) - start
    test.check(f"that takes at most {limit} s", seconds <= limit, f"{seconds:.0f} s")


def placement(test: Scenario) -> dict[str, str]:
    pods = test.lab.site.items("/api/v1/pods")
    staying = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
    return {pod["metadata"]["name"]: pod["spec"].get("nodeName") for pod in staying}


def start_pods(test: Scenario, hosts: list[Host]):
    """Starts two pods without controllers, which write down when they stop, and a budget that allows no eviction."""
    site = test.lab.site
    site.kubectl("create", "namespace", NAMESPACE)
    site.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=privileged")
    checks.expect_spread(test)
    test.expect(
        "the namespace has its account",
        lambda: (bool(site.items(f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts")), ""),
    )
    for name, host, delay, label in [
        ("till", hosts[0], FLUSH_SECONDS, "app=till"),
        ("disk", hosts[1], 0, "corbel.dev/shutdown-stage=storage"),
    ]:
        container = {
            "name": name,
            "image": NGINX_IMAGE,
            "command": ["sh", "-c", f"trap 'sleep {delay}; : > /data/{name}; exit' TERM QUIT; sleep 86400 & wait"],
            "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", f": > /data/{name}-hook"]}}},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        }
        spec = {
            "nodeName": host.name,
            "terminationGracePeriodSeconds": 60,
            "containers": [container],
            "volumes": [{"name": "data", "hostPath": {"path": DATA, "type": "DirectoryOrCreate"}}],
        }
        overrides = json.dumps({"spec": spec})
        site.kubectl("run", "-n", NAMESPACE, name, "--image", NGINX_IMAGE, "--labels", label, "--overrides", overrides)
    site.kubectl("create", "-n", NAMESPACE, "pdb", "till", "--selector=app=till", "--min-available=1")
    test.expect("the pods run", lambda: (all(map(is_ready, site.items(f"/api/v1/namespaces/{NAMESPACE}/pods"))), ""))
