"""A worker joins with its pool's labels, leaves once a budget allows it, and joins again. The site scales its pool."""

import base64

from corbel_dev.lab import distribution
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, SITE_NAMESPACE, edge_cluster

from .. import checks, etcd, processes, workload
from ..scenario import Scenario

IS_SMALL = True
DOMAIN = "example.com/"
FIRST = {
    "labels": {f"{DOMAIN}tier": "edge"},
    "taints": [{"key": f"{DOMAIN}dedicated", "value": "edge", "effect": "NoSchedule"}],
}
LATER = {"labels": {f"{DOMAIN}floor": "1"}, "taints": [{"key": f"{DOMAIN}till", "effect": "NoSchedule"}]}


def run(test: Scenario):
    [control] = test.provision(1)
    before = processes.Snapshot([control])
    [worker] = test.start_hosts(1)
    add(test, control, worker)
    remove(test, control, worker)
    checks.expect_free(test, [worker])
    checks.expect_reset(test, worker)
    test.check("the site has no HostMachine for it", list(test.host_machines()) == [control.name])

    test.say(f"{worker.name} is added to the pool again")
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker])))
    test.expect_green()
    checks.expect_web(test, [worker])

    scale_without_hub(test, control, worker)
    test.check(f"{worker.name} has rebooted after each reset", checks.slots(worker) == "AAA", checks.slots(worker))
    checks.check_untouched(test, control.name, before)


def add(test: Scenario, control: Host, worker: Host):
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker], **FIRST)))
    test.expect_green()
    expect_settings(test, worker, FIRST)
    check_credentials(test, worker)
    checks.expect_web(test, [worker])

    test.say("the pool gets other labels and taints")
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker], **LATER)))
    expect_settings(test, worker, LATER)
    etcd.expect_members(test, [control])
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker])))
    expect_settings(test, worker, {"labels": {}, "taints": None})


def expect_settings(test: Scenario, host: Host, wanted: dict):
    def has_settings():
        node = test.lab.site.get(f"/api/v1/nodes/{host.name}")
        found = {
            "labels": {key: value for key, value in node["metadata"]["labels"].items() if key.startswith(DOMAIN)},
            "taints": node["spec"].get("taints"),
        }
        return found == wanted, found

    test.expect(f"{host.name} has exactly the labels and taints of its pool", has_settings)


def check_credentials(test: Scenario, host: Host):
    if not distribution.IS_KUBEADM:
        return test.say(f"not checked: how {distribution.NAME} issues its certificate")
    requests = test.lab.site.items("/apis/certificates.k8s.io/v1/certificatesigningrequests")
    signed = [request for request in requests if field(request, "status", "certificate")]
    subject = f"system:node:{host.name}".encode()
    test.check("the site has signed its request for a certificate", any(subject in der(item) for item in signed))
    files = [file.name for file in host.path("/etc/kubernetes/pki").rglob("*")]
    has_keys = any(file.endswith(".key") for file in files)
    test.check("it has the certificate of the cluster's CA, and no key", "ca.crt" in files and not has_keys, files)


def der(request: dict) -> bytes:
    pem = base64.b64decode(request["spec"]["request"]).decode()
    return base64.b64decode("".join(line for line in pem.splitlines() if not line.startswith("-")))


def remove(test: Scenario, control: Host, worker: Host):
    workload.start(test, worker, others=[control])
    test.lab.hub.apply(edge_cluster(checks.pools(control, [])))
    budget = f"PodDisruptionBudget default/{workload.NAME}"
    expect_wait(test, "the drain waits, and names the budget", "EvictionRefused", budget)
    test.check("the node is cordoned", test.lab.site.get(f"/api/v1/nodes/{worker.name}")["spec"].get("unschedulable"))
    workload.expect_on(test, worker)

    test.say("the budget allows one eviction at a time")
    counts = []
    with checks.sampling(lambda: counts.append(len(workload.ready_pods(test))), interval=0.2):
        test.lab.site.kubectl("patch", "pdb", workload.NAME, "--type", "merge", "-p", '{"spec": {"minAvailable": 1}}')
        test.expect_green([control.name])
    test.check("one of its pods was ready at all times", min(counts) >= 1, f"{len(counts)} samples")
    workload.expect_on(test, control)


def scale_without_hub(test: Scenario, control: Host, worker: Host):
    lab = test.lab
    test.say("the hub is killed, and the pool is scaled to 0 at the site")
    lab.hub.kill()
    lab.site.kubectl("scale", "-n", SITE_NAMESPACE, f"machinedeployments/{CLUSTER}-workers", "--replicas", 0)
    test.expect(f"{worker.name} leaves", lambda: ([name(node) for node in lab.nodes()] == [control.name], ""))
    lab.hub.start()
    test.expect(
        "the hub is back, and learns the size of the pool",
        lambda: (field(lab.cluster(), "status", "scaledPools") == {"workers": 0}, ""),
    )
    test.expect_green([control.name])
    claim = field(checks.edge_host(test, worker), "spec", "consumerRef", "name")
    test.check(f"the cluster still claims {worker.name}", claim == CLUSTER, claim)

    lab.site.kubectl("scale", "-n", SITE_NAMESPACE, f"machinedeployments/{CLUSTER}-workers", "--replicas", 2)
    expect_wait(test, "scaling beyond the pool's hosts is refused", "ScaleRefused", "the pool names no more than 1")


def expect_wait(test: Scenario, what: str, reason: str, text: str):
    def is_reported():
        messages = checks.waits(test.lab.cluster(), reason)
        matching = [message for message in messages if text in message]
        return bool(matching), matching[0] if matching else messages

    test.expect(what, is_reported)
