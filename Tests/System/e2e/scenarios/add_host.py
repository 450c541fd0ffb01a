"""A new host joins a running cluster as a worker, with the labels and taints of its pool."""

import base64

from corbel_dev.lab import distribution
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import edge_cluster

from .. import checks, etcd, processes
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
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker], **FIRST)))
    test.expect_green()
    expect_settings(test, worker, FIRST)
    check_credentials(test, worker)
    checks.expect_web(test, [worker])

    test.say("the pool gets other labels and taints")
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker], **LATER)))
    expect_settings(test, worker, LATER)
    etcd.expect_members(test, [control])
    checks.check_untouched(test, control.name, before)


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
