"""The steps that the scenarios of restores share."""

import json

from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, first_wait

from .scenario import PROVISIONING, Scenario, Stopped

NAMESPACE = "bakery"
PRICES = f"/api/v1/namespaces/{NAMESPACE}/configmaps/prices"


def create_application(test: Scenario) -> str:
    """Creates a namespace that no layer would bring back, and returns the UID of a ConfigMap in it."""
    kubectl = test.lab.site.kubectl
    kubectl("create", "namespace", NAMESPACE)
    kubectl("-n", NAMESPACE, "create", "configmap", "prices", "--from-literal", "rye=4.20")
    kubectl(
        "-n",
        NAMESPACE,
        "create",
        "deployment",
        "oven",
        "--image",
        NGINX_IMAGE,
        "--",
        "sh",
        "-c",
        "trap exit TERM QUIT; sleep 86400 & wait",
    )
    expect_running(test)
    return test.lab.site.get(PRICES)["metadata"]["uid"]


def expect_running(test: Scenario):
    def running():
        nodes = {name(node) for node in test.lab.nodes()}
        pods = test.lab.site.items(f"/api/v1/namespaces/{NAMESPACE}/pods")
        placed = [(field(pod, "spec", "nodeName"), is_ready(pod)) for pod in pods]
        ready = [name(pod) for pod, (node, is_up) in zip(pods, placed) if is_up and node in nodes]
        # A restored pod is Ready before its container exists again.
        if ready:
            test.lab.site.kubectl("-n", NAMESPACE, "exec", ready[0], "--", "true", timeout=20)
        return bool(ready), placed

    test.expect(f"a pod of the namespace {NAMESPACE} runs", running)


def take_snapshot(test: Scenario) -> dict:
    """Returns a new EtcdSnapshot, as the hub has it."""
    test.lab.hub.corbel("snapshot", "create", CLUSTER, "--name", "opening", "--timeout", "4m")
    snapshot = test.lab.hub.api.get(f"{CORBEL_API}/etcdsnapshots/{CLUSTER}.opening")
    status = snapshot["status"]
    test.require("a requested snapshot is stored at the hub", status["phase"] == "Stored", status)
    return snapshot


def start(test: Scenario, snapshot: dict, *options: str) -> dict:
    """Starts a restore, and returns its ClusterRestore."""
    words = ["cluster", "restore", CLUSTER, "--snapshot", name(snapshot), *options]
    test.say(f"corbel {' '.join(words)}")
    return json.loads(test.lab.hub.corbel(*words, "--yes", "--no-wait", "-o", "json"))


def phase(test: Scenario, restore: dict) -> tuple[str, str]:
    """Returns the phase of a restore, and what it and its cluster wait for. Ends the scenario if it has failed."""
    now = test.lab.hub.api.get(f"{CORBEL_API}/clusterrestores/{name(restore)}")
    found = field(now, "status", "phase", default="Preparing")
    if found == "Failed":
        test.check("the restore does not fail", False, now["status"].get("message"))
        raise Stopped
    return found, f"{found}: {first_wait(now)}; {first_wait(test.lab.cluster())}"


def expect_completed(test: Scenario, restore: dict, uid: str):
    """Expects that a restore completes, and brings back the application to the kubeconfig from before."""

    def completed():
        found, waits = phase(test, restore)
        return found == "Completed", waits

    def is_back():
        prices = test.lab.site.get(PRICES)
        return prices["metadata"]["uid"] == uid and prices["data"] == {"rye": "4.20"}, prices["data"]

    test.expect("the restore completes", completed, PROVISIONING)
    test.expect(f"the old kubeconfig finds the namespace {NAMESPACE}, with its data", is_back)
    expect_running(test)
