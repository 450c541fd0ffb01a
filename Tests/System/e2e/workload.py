"""An application of the site's own users, whose PodDisruptionBudget blocks a drain."""

from corbel_dev.lab.api import field, is_ready
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host

from .scenario import Scenario

NAME = "checkout"
REPLICAS = 2


def start(test: Scenario, host: Host, others: list[Host]):
    """Starts all pods on `host`, with a budget that allows no eviction. Later pods may run on the `others`."""
    kubectl = test.lab.site.kubectl
    for other in others:
        kubectl("cordon", other.name)
    kubectl(
        "create",
        "deployment",
        NAME,
        "--image",
        NGINX_IMAGE,
        "--replicas",
        REPLICAS,
        "--",
        "sh",
        "-c",
        "trap exit TERM QUIT; sleep 86400 & wait",
    )
    kubectl("create", "poddisruptionbudget", NAME, "--selector", f"app={NAME}", "--min-available", REPLICAS)
    expect_on(test, host)
    for other in others:
        kubectl("uncordon", other.name)


def ready_pods(test: Scenario) -> list[dict]:
    pods = test.lab.site.items(f"/api/v1/namespaces/default/pods?labelSelector=app%3D{NAME}")
    return [pod for pod in pods if is_ready(pod) and not field(pod, "metadata", "deletionTimestamp")]


def expect_on(test: Scenario, host: Host):
    def placed():
        nodes = [pod["spec"]["nodeName"] for pod in ready_pods(test)]
        return nodes == REPLICAS * [host.name], nodes

    test.expect(f"the pods of {NAME} are ready on {host.name}", placed)
