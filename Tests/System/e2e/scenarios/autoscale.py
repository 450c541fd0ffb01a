"""Without its hub, a site replaces a deleted machine, and scales pools of virtual machines and of bare metal."""

import json
from types import SimpleNamespace

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import (
    CLUSTER,
    FIRST_VERSION,
    SITE_API,
    control_plane,
    edge_cluster,
    pool,
    wait_until,
)
from corbel_dev.lab.network import HUB_ADDRESS
from corbel_dev.lab.provider import TEMPLATE, Certificates, Provider, connect

from .. import workload
from ..scenario import PROVISIONING, Scenario

CONTROL, FIRST, SECOND = (f"{CLUSTER}-{host}" for host in ["control-plane-1", "virtual-1", "virtual-2"])


def run(test: Scenario):
    lab = test.lab
    [spare] = test.start_hosts(1)
    provider = Provider(Certificates(lab.directory / "provider", HUB_ADDRESS), lab.add_host)
    pools = [
        control_plane([], replicas=1, machineTemplate=TEMPLATE),
        autoscaled("virtual", [], minReplicas=1, maxReplicas=2, machineTemplate=TEMPLATE),
        autoscaled("metal", [spare], minReplicas=0, maxReplicas=1),
    ]
    cluster = edge_cluster(pools, infrastructure=connect(lab.hub, provider))
    lab.hub.apply(lab.bare_profile(systems.system(FIRST_VERSION)), cluster)
    test.expect_green([CONTROL, FIRST], PROVISIONING)

    def has(machines: list[str], *hosts: str):
        nodes = {name(node): is_ready(node) for node in lab.nodes()}
        holds = nodes == dict.fromkeys([*machines, *hosts], True) and len(provider.hosts) == len(machines)
        return holds, f"{nodes}, {len(provider.hosts)} machines"

    test.expect(f"the spare {spare.name} stands by", lambda: has([CONTROL, FIRST]))
    test.say(f"the hub stops, {FIRST} is deleted, and pods arrive that each need a host")
    lab.hub.kill()
    provider.delete(next(instance for instance in provider.hosts if FIRST in instance))
    fill(test, "virtual", 3)
    fill(test, "metal", 1)
    test.expect("its successor gets another name", lambda: (successor(test) != FIRST, successor(test)), PROVISIONING)
    grown = [CONTROL, successor(test), SECOND]
    test.expect("the site replaces it, and grows both pools", lambda: has(grown, spare.name), PROVISIONING)
    test.expect(f"{spare.name} gets the waiting pod", lambda: (nodes_of(test, "metal") == [spare.name], ""))
    test.expect("it reports the limit", lambda: ("is limited to 2 hosts" in waits(test), waits(test)))

    workload.start(test, SimpleNamespace(name=SECOND), [spare, *(SimpleNamespace(name=host) for host in grown[:2])])
    lab.site.kubectl("delete", "deployment", "virtual", "metal")
    test.expect(f"{spare.name} leaves", lambda: has(grown))
    is_drained, _ = wait_until(lambda: ("unschedulable" in lab.site.get(f"/api/v1/nodes/{SECOND}")["spec"], ""), 30)
    test.check(f"a disruption budget keeps {SECOND}", not is_drained and has(grown)[0])
    lab.site.kubectl("delete", "poddisruptionbudget", workload.NAME)
    test.expect("without it, the pool shrinks to its minimum", lambda: has(grown[:2]))

    lab.hub.start()
    test.expect(
        "the hub learns of the new machine",
        lambda: ({item["name"] for item in lab.cluster()["status"]["instances"]} == set(provider.hosts), ""),
    )
    test.expect_green(grown[:2])
    by_hub = [creator == HUB_ADDRESS for creator in provider.creators]
    test.check("the hub has created the first machine, and the site three", by_hub == [True] + 3 * [False], by_hub)
    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--yes", "--no-wait")
    test.expect("deleting the cluster deletes them", lambda: (not provider.hosts, list(provider.hosts)), PROVISIONING)


def successor(test: Scenario) -> str:
    cluster = test.lab.site.get(f"{SITE_API}/edgeclusters/{CLUSTER}")
    return field(cluster, "status", "renamedHosts", FIRST, default=FIRST)


def autoscaled(title: str, hosts: list, **fields) -> dict:
    return pool(title, "worker", hosts, labels={"pool": title}, autoscaling={"scaleDownAfter": "5s"}, **fields)


def fill(test: Scenario, title: str, replicas: int):
    """Starts pods for a pool that each request more than half of a host's memory."""
    kibibytes = int(test.lab.nodes()[0]["status"]["allocatable"]["memory"].removesuffix("Ki"))
    container = {
        "name": "load",
        "image": NGINX_IMAGE,
        "command": ["sleep", "86400"],
        "resources": {"requests": {"memory": f"{kibibytes * 3 // 5}Ki"}},
    }
    labels = {"pool": title}
    pod = {"nodeSelector": labels, "terminationGracePeriodSeconds": 1, "containers": [container]}
    test.lab.site.kubectl(
        "create",
        "-f",
        "-",
        input=json.dumps(
            {
                "apiVersion": "apps/v1",
                "kind": "Deployment",
                "metadata": {"name": title},
                "spec": {
                    "replicas": replicas,
                    "selector": {"matchLabels": labels},
                    "template": {"metadata": {"labels": labels}, "spec": pod},
                },
            }
        ),
    )


def nodes_of(test: Scenario, title: str) -> list:
    pods = test.lab.site.get(f"/api/v1/pods?labelSelector=pool%3D{title}")["items"]
    return [pod["spec"].get("nodeName") for pod in pods]


def waits(test: Scenario) -> str:
    cluster = test.lab.site.get(f"{SITE_API}/edgeclusters/{CLUSTER}")
    return "; ".join(wait["message"] for wait in field(cluster, "status", "waits", default=[]))
