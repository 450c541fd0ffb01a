"""A plan finds what the site's own workloads would do to an update, and the update then does just that."""

import json

from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, edge_cluster, pool

from .. import checks, workload
from ..scenario import Scenario

IS_SMALL = True
BOOT_STAGE = "stages: {boot: [{name: floor plan, files: [{path: /etc/floor-plan, content: aisle 7}]}]}\n"
IDLE = ["sh", "-c", "trap exit TERM QUIT; sleep 86400 & wait"]
PODS = "/api/v1/namespaces/default/pods"


def run(test: Scenario):
    control, worker = test.start_hosts(2)
    first = pool("control-plane", "control-plane", [control])
    test.create_cluster([first])

    test.say("a host that would make the control plane even is offered as a worker")
    even = documents([edge_cluster([pool("control-plane", "control-plane", [control, worker])])])
    offer = f"move it to a new pool: {{name: workers, role: worker, hosts: [{worker.name}]}}"
    checks.check_refused(test, "the plan explains that", test.lab.hub.attempt("plan", "-f", "-", input=even), offer)
    test.lab.hub.apply(edge_cluster([first, pool("workers", "worker", [worker])]))
    test.expect_green()

    test.say("the control plane has no taint, because the worker came later")
    change = test.lab.change("1.0.1", os={"values": BOOT_STAGE})
    shown = plan(test, change, "--rehearse")
    forecast = shown["forecast"]
    test.check("the plan finds nothing about the drains", not drain_findings(shown), drain_findings(shown) or "")
    test.check("the rehearsal completes", forecast["ending"] == "Completes", forecast.get("message", ""))
    rehearsed = {f"{item['kind']} {item['name']}" for item in forecast["workloads"]}
    of_kubeadm = {"Deployment coredns", "DaemonSet kube-proxy"}
    test.check("it has the workloads that no layer has", of_kubeadm <= rehearsed, rehearsed)

    test.say("the site's users add a strict budget, large pods and a pod without a controller")
    workload.start(test, control, [worker])
    start_others(test, control.name)
    change[-1]["spec"]["update"] = {"drainTimeout": "45s"}
    check_findings(test, "`corbel plan`", plan(test, change))
    update = test.propose(change)
    forecast = test.expect_forecast(update)
    check_findings(test, "the update's forecast", forecast)
    test.check(
        "the forecast is a halt because of the budget",
        forecast["ending"] == "HaltsSafely" and "default/checkout" in forecast["message"] and not forecast["safe"],
        [forecast["ending"], forecast.get("message")],
    )

    test.approve(update, "--downtime")
    test.expect("a large pod fits nowhere during the drain", lambda: lacks_memory(test))
    test.expect_phase(update, "Halted")
    [halted] = [item["message"] for item in test.current(update)["status"]["conditions"] if item["type"] == "Halted"]
    test.check("the budget has halted it", "PodDisruptionBudget default/checkout" in halted, halted)
    left = [name(pod) for pod in test.lab.site.items(PODS)]
    test.check("the pod without a controller is gone", "printer" not in left, left)


def plan(test: Scenario, change: list[dict], *options: str) -> dict:
    shown = test.lab.hub.attempt("plan", CLUSTER, "-o", "json", "-f", "-", *options, input=documents(change))
    test.require("`corbel plan` shows a change", shown.returncode == 2, "" if shown.returncode == 2 else shown.stderr)
    return json.loads(shown.stdout)["clusters"][0]


def drain_findings(document: dict) -> dict[str, str]:
    """Returns the messages of the findings about workloads in a plan or a forecast, by severity and reason."""
    reasons = ["DrainBlocked", "PodDoesNotFit", "PodNotReplaced", "WorkloadsUnknown"]
    return {
        f"{finding['severity']} {finding['reason']}": finding["message"]
        for finding in document.get("findings", [])
        if finding["reason"] in reasons
    }


def check_findings(test: Scenario, where: str, document: dict):
    found = drain_findings(document)
    wanted = {"Blocks DrainBlocked": "checkout", "Risks PodDoesNotFit": "cache", "Risks PodNotReplaced": "printer"}
    holds = found.keys() == wanted.keys() and all(f"default/{wanted[key]}" in found[key] for key in wanted)
    test.check(f"{where} names the budget, the large pods and the pod without a controller", holds, found)


def start_others(test: Scenario, node: str):
    """Starts two pods that each request more than half of a node's memory, and a bare pod on `node`."""
    kibibytes = int(test.lab.nodes()[0]["status"]["allocatable"]["memory"].removesuffix("Ki"))
    container = {"name": "idle", "image": NGINX_IMAGE, "command": IDLE}
    large = container | {"resources": {"requests": {"memory": f"{kibibytes * 6 // 10}Ki"}}}
    labels = {"app": "cache"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [large]}}
    objects = [
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "cache"},
            "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": template},
        },
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "printer"},
            "spec": {"nodeName": node, "containers": [container]},
        },
    ]
    for item in objects:
        test.lab.site.kubectl("create", "-f", "-", input=json.dumps(item))

    def ready():
        pods = [name(pod) for pod in test.lab.site.items(PODS) if is_ready(pod)]
        return len(pods) == workload.REPLICAS + 3, pods

    test.expect("their pods are ready", ready)


def lacks_memory(test: Scenario):
    pods = test.lab.site.items(f"{PODS}?labelSelector=app%3Dcache")
    conditions = [condition for pod in pods for condition in field(pod, "status", "conditions", default=[])]
    messages = [condition["message"] for condition in conditions if condition.get("message")]
    return any("Insufficient memory" in message for message in messages), messages
