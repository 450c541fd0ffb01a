"""The hub is killed at every step of the pivot, and in a second cluster the host loses power. Nothing is lost."""

from collections.abc import Callable

from corbel_dev.lab import network
from corbel_dev.lab.api import API, field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, control_plane, edge_cluster

from .. import checks
from ..scenario import PROVISIONING, Scenario
from .provision import check_cluster

IS_SMALL = True
HUB_STEPS = ["Sealed", "Imported", "Committed", "Released"]
# The hub goes from Imported to Committed without the host, so one power cut covers both.
HOST_STEPS = ["Sealed", "Imported", "Released"]
MOVED_KINDS = {
    "cluster.x-k8s.io/v1beta2": ["clusters", "machinedeployments", "machinesets", "machines", "machinehealthchecks"],
    "controlplane.cluster.x-k8s.io/v1beta1": ["edgecontrolplanes"],
    "infrastructure.cluster.x-k8s.io/v1beta1": ["hostclusters", "hostmachines", "hostmachinetemplates"],
    "bootstrap.cluster.x-k8s.io/v1beta1": ["hostconfigs", "hostconfigtemplates"],
}


def run(test: Scenario):
    lab = test.lab
    [host] = test.start_hosts(1)

    def restart_hub():
        lab.hub.kill()
        network.set_uplink(host.address, is_up=False)
        lab.hub.start()

    pivot(test, host, "the hub is killed", HUB_STEPS, restart_hub, lambda: network.set_uplink(host.address, is_up=True))
    test.say("the cluster is deleted")
    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--timeout", "10m")
    lab.site = None
    checks.expect_free(test, [host])
    pivot(test, host, f"{host.name} loses power", HOST_STEPS, host.cut_power, host.power_on)
    checks.expect_rejoined(test, [host])
    check_cluster(test, [host])


def pivot(test: Scenario, host: Host, fault: str, steps: list[str], interrupt: Callable, resume: Callable):
    """Creates a cluster, and interrupts its pivot at each step.

    Some steps last for milliseconds. Between `interrupt` and `resume` the host cannot report to the hub, so the pivot
    gets no further than Committed before the next watch has begun."""
    hub = test.lab.hub
    for step in steps:
        with hub.api.watch(f"{CORBEL_API}/edgeclusters", PROVISIONING) as clusters:
            if step == steps[0]:
                hub.apply(edge_cluster([control_plane([host])]))
            else:
                resume()
            seen = next(filter(lambda found: found in [step, "Deleted"], map(pivot_step, clusters)), "no such step")
            test.require(f"the pivot reaches {step}", seen == step, seen if seen != step else "")
            interrupt()
        test.say(f"{fault}; the pivot is now at {pivot_step(test.lab.cluster())}")
        if step == "Sealed":
            sealed, epoch = moved_objects(hub.api), test.lab.cluster()["status"]["pivot"]["epoch"]
    resume()
    test.expect("the pivot completes", lambda: (pivot_step(test.lab.cluster()) == "Deleted", ""))
    test.expect_green(seconds=PROVISIONING)
    check_moved(test, host, sealed, epoch)


def pivot_step(cluster: dict) -> str | None:
    return field(cluster, "status", "pivot", "step")


def moved_objects(api: API) -> dict[str, dict]:
    return {
        f"{kind}/{name(item)}": item
        for group, kinds in MOVED_KINDS.items()
        for kind in kinds
        for item in api.items(f"/apis/{group}/{kind}")
    }


def check_moved(test: Scenario, host: Host, sealed: dict[str, dict], epoch: int):
    lab = test.lab
    statuses = [api.items("/apis/corbel.dev/v1alpha1/edgeclusters")[0]["status"] for api in [lab.hub.api, lab.site]]
    owners = [(status["owner"], status["epoch"]) for status in statuses]
    test.check("hub and site agree that the site owns the cluster", owners == 2 * [("Site", epoch)], owners)
    left = list(moved_objects(lab.hub.api))
    test.check("the hub has none of the objects left", not left, left or "")
    held = moved_objects(lab.site)
    lost = sealed.keys() - held.keys()
    test.check("the site has every sealed object", bool(sealed) and not lost, lost or f"{len(sealed)} objects")
    test.check("the Cluster is not paused", not held[f"clusters/{CLUSTER}"]["spec"].get("paused"))
    tasks = [field(item, "status", "task", "id") for key, item in held.items() if key.startswith("hostmachines/")]
    test.check(f"{host.name} was set up once", len(tasks) == 1 and tasks[0].endswith("-1"), tasks)
