"""A thief with a worker's keys cannot become another node, and loses all access with `corbel host revoke`."""

import base64
import json

from corbel_dev.lab.api import field, kubectl, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, SITE_NAMESPACE, edge_cluster
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as shell

from .. import checks, recovery
from ..scenario import PROVISIONING, Scenario
from .site_operations import HOST_CERTIFICATE, HOST_KEY, KUBELET_CERTIFICATE

IS_SMALL = True
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
SECRETS = "/api/v1/namespaces/default/secrets"
MACHINES = f"/apis/infrastructure.cluster.x-k8s.io/v1beta1/namespaces/{SITE_NAMESPACE}/hostmachines"
REFUSAL = "is revoked, or is not a member"


class Thief:
    """Uses a copy of a certificate and its key, both as PEM, at the site's API server."""

    def __init__(self, test: Scenario, control: Host, label: str, pem: str):
        self._pem = test.lab.directory / f"{label}.pem"
        self._pem.write_text(pem)
        self._server = f"https://{control.address}:6443"
        self._options = [
            "--server",
            self._server,
            "--client-certificate",
            self._pem,
            "--client-key",
            self._pem,
            "--insecure-skip-tls-verify",
        ]

    def kubectl(self, *words, **options) -> str:
        return kubectl("/dev/null", *self._options, *words, **options)

    def read(self, path: str) -> dict:
        return json.loads(self.kubectl("get", "--raw", path))

    def credentials(self) -> dict:
        """Returns the response of the control-plane host's agent."""
        url = self._server.replace(":6443", ":7444/credentials")
        return json.loads(shell("curl", "--silent", "--insecure", "--noproxy", "*", "--cert", self._pem, url))

    def patch(self, path: str, change: dict):
        """kubectl would first read the subresource, which a host may not."""
        shell(
            "curl",
            "--fail-with-body",
            "--silent",
            "--insecure",
            "--noproxy",
            "*",
            "--cert",
            self._pem,
            "--request",
            "PATCH",
            "--header",
            "content-type: application/merge-patch+json",
            "--data",
            json.dumps(change),
            self._server + path,
        )

    def request_certificate(self, node: Host) -> str:
        """Requests a kubelet's certificate, and returns the path of the request."""
        subject = f"/O=system:nodes/CN=system:node:{node.name}"
        request = shell("openssl", "req", "-new", "-key", self._pem, "-subj", subject)
        created = self.kubectl(
            "create",
            "--raw",
            REQUESTS,
            "-f",
            "-",
            input=json.dumps(
                {
                    "apiVersion": "certificates.k8s.io/v1",
                    "kind": "CertificateSigningRequest",
                    "metadata": {"generateName": "thief-"},
                    "spec": {
                        "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
                        "usages": ["client auth", "digital signature"],
                        "request": base64.b64encode(request.encode()).decode(),
                    },
                }
            ),
        )
        return f"{REQUESTS}/{name(json.loads(created))}"


def run(test: Scenario):
    lab = test.lab
    control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    lab.site.kubectl("create", "secret", "generic", "till", "--from-literal", "pin=1234")
    create_pod(test, worker)
    agent = Thief(test, control, "agent", worker.run("cat", HOST_CERTIFICATE) + "\n" + worker.run("cat", HOST_KEY))
    kubelet = Thief(test, control, "kubelet", worker.run("cat", KUBELET_CERTIFICATE))
    test.expect("kubelet's key reads the Secret of its pod", lambda: ("data" in kubelet.read(f"{SECRETS}/till"), ""))
    test.check("it gets no credentials for joining", kubelet.credentials().get("code") == 403)
    machine = f"{CLUSTER}-{worker.name}"
    bootstrap = f"/api/v1/namespaces/{SITE_NAMESPACE}/secrets/" + lab.site.kubectl(
        "get", "-n", SITE_NAMESPACE, "hostconfig", machine, "--output", "jsonpath={.status.dataSecretName}"
    )

    worker.run("systemctl", "stop", "corbel-agent")
    joiner = Thief(test, control, "joiner", feign_expiry(test, agent, worker, machine))
    worker.run("systemctl", "start", "corbel-agent")
    expect_refused(test, "it cannot request another node's certificate", lambda: joiner.request_certificate(control))
    own = joiner.request_certificate(worker)
    test.expect("it gets its own", lambda: (bool(field(lab.site.get(own), "status", "certificate")), ""))
    refusal = lab.hub.attempt("host", "reset", worker.name, "--confirm", worker.name)
    checks.check_refused(test, "`corbel host reset` refuses a member", refusal, "in use by EdgeCluster")

    lab.hub.corbel("host", "revoke", worker.name)
    expect_refused(test, "after the revocation, the agent's key reads no Secret", lambda: agent.read(bootstrap))
    expect_refused(test, "it reads no HostMachine", lambda: agent.read(MACHINES))
    test.check("it gets no credentials", agent.credentials().get("code") == 403)
    expect_refused(test, "kubelet's key reads no Secret", lambda: kubelet.read(f"{SECRETS}/till"))
    for label, thief in [("kubelet's key", kubelet), ("the credential for joining", joiner)]:
        expect_refused(test, f"{label} gets no new certificate", lambda: thief.request_certificate(worker), REFUSAL)
    expect_refused(test, "no pod can be bound to the node", lambda: create_pod(test, worker), REFUSAL)
    test.check("the Node is gone", [name(node) for node in lab.nodes()] == [control.name])

    test.say(f"{worker.name} is removed from its pool, and then turns up again")
    lab.hub.apply(edge_cluster(checks.pools(control, [])))
    checks.expect_free(test, [worker])
    lab.hub.api.kubectl("patch", "edgehost", worker.name, "--type", "merge", "-p", '{"spec": {"revoked": false}}')
    test.check("it still has the cluster's credentials", worker.path("/etc/kubernetes/kubelet.conf").exists())
    lab.hub.corbel("host", "reset", worker.name, "--confirm", worker.name, "--timeout", "5m")
    checks.expect_reset(test, worker)
    expect_refused(test, "a former member gets no certificate", lambda: kubelet.request_certificate(worker), REFUSAL)
    lab.hub.apply(edge_cluster(checks.pools(control, [worker])))
    test.expect_green()
    restore_after_revocation(test, control, worker)


def restore_after_revocation(test: Scenario, control: Host, worker: Host):
    """A snapshot has the worker's pod and membership. The thief tries every second to use them again."""
    create_pod(test, worker)
    kubelet = Thief(test, control, "kubelet", worker.run("cat", KUBELET_CERTIFICATE))
    test.expect("the new kubelet's key reads the Secret", lambda: ("data" in kubelet.read(f"{SECRETS}/till"), ""))
    snapshot = recovery.take_snapshot(test)
    test.lab.hub.corbel("host", "revoke", worker.name)
    worker.cut_power()
    expect_refused(test, "after another revocation, it does not", lambda: kubelet.read(f"{SECRETS}/till"))
    restore, refusals, successes = recovery.start(test, snapshot), [], []

    def completed():
        phase, waits = recovery.phase(test, restore)
        for request in [lambda: kubelet.read(f"{SECRETS}/till"), lambda: kubelet.request_certificate(worker)]:
            try:
                successes.append(request())
            except LabError as error:
                if phase == "Provisioning" and "Forbidden" in str(error):
                    refusals.append(error)
        return phase == "Completed", waits

    test.expect("the restore completes", completed, PROVISIONING)
    test.check(
        "the restored cluster has refused the key from its start",
        bool(refusals) and not successes,
        f"{len(refusals)} refusals, {len(successes)} successes",
    )


def feign_expiry(test: Scenario, agent: Thief, worker: Host, machine: str) -> str:
    """Reports that kubelet's certificate has ended, and returns the credential that this earns."""

    def credentials() -> dict:
        return json.loads(base64.b64decode(agent.credentials()["join"]))["tokens"]

    def is_withdrawn():
        # The entry is encrypted, but a certificate would make it long.
        entry = test.lab.site.get(f"/api/v1/namespaces/{SITE_NAMESPACE}/secrets/{CLUSTER}-join")["data"]["worker"]
        return len(entry) < 500, ""

    test.expect("the site publishes no credential for a host that has joined", is_withdrawn)
    before = credentials()
    status = {"status": {"certificates": {"expires": "2020-01-01T00:00:00Z", "name": "kubelet"}}}
    agent.patch(f"{MACHINES}/{machine}/status", status)
    test.expect("a false report of an expiry earns a credential", lambda: (credentials() not in [before, {}], ""))
    _, certificate, key = credentials()[worker.name].split(".")
    return (base64.b64decode(certificate) + base64.b64decode(key)).decode()


def create_pod(test: Scenario, host: Host):
    spec = {"nodeName": host.name, "volumes": [{"name": "pin", "secret": {"secretName": "till"}}]}
    test.lab.site.kubectl(
        "run", "till", "--image", NGINX_IMAGE, "--overrides", json.dumps({"spec": spec}), "--", "sleep", "86400"
    )


def expect_refused(test: Scenario, what: str, request, reason: str = "Forbidden"):
    def is_refused():
        try:
            request()
        except LabError as error:
            return reason in str(error), str(error).splitlines()[-1]
        return False, "it is allowed"

    test.expect(what, is_refused, 60)
