"""Edits at a site are refused, a support bundle has no secrets, and a worker with expired certificates needs no hub."""

import json
import tarfile
import tempfile
from pathlib import Path

from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, SITE_API, SITE_NAMESPACE
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as shell

from .. import checks
from ..scenario import Scenario

IS_SMALL = True
WORKERS = f"machinedeployments/{CLUSTER}-workers"
HOST_CERTIFICATE = "/var/lib/corbel/identity/host.pem"
HOST_KEY = "/var/lib/corbel/identity/host.key"
KUBELET_CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"
# In seconds. The first attempt fails, since the site does not know of the expiry yet, and the backoff starts at 60.
RENEWAL = 480


def run(test: Scenario):
    control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    refuse_edits(test)
    collect_bundle(test, control, worker)
    return_with_expired_certificates(test, control, worker)


def refuse_edits(test: Scenario):
    edits = {
        "spec.version": (f"edgecontrolplanes/{CLUSTER}-control-plane", {"version": "v1.99.0"}),
        "spec.template": (WORKERS, {"template": {"spec": {"version": "v1.99.0"}}}),
        "spec.replicas": (f"machinesets/{CLUSTER}-workers", {"replicas": 0}),
    }
    for path, (target, spec) in edits.items():
        try:
            seen = test.lab.site.kubectl(
                "patch", "-n", SITE_NAMESPACE, target, "--type", "merge", "-p", json.dumps({"spec": spec})
            )
        except LabError as error:
            seen = str(error).partition("\n")[2]
        is_refused = f"{path}: " in seen and f"the EdgeCluster default/{CLUSTER} at the hub" in seen
        test.check(f"an edit of {path} is refused, with the place to make it", is_refused, seen)


def collect_bundle(test: Scenario, control: Host, worker: Host):
    lab = test.lab
    lab.hub.api.kubectl("create", "secret", "generic", "word", "--from-literal", "word=planted-at-the-hub")
    lab.site.kubectl("create", "secret", "generic", "word", "--from-literal", "word=planted-at-the-site")
    lab.site.kubectl("create", "configmap", "word", "--from-literal", "word=planted-in-a-map")
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "word", "namespace": "default"},
        "involvedObject": {"kind": "Pod", "namespace": "default", "name": "word"},
        "reason": "Quoted",
        "type": "Normal",
        "message": "a pod has printed planted-at-the-hub and password=planted-in-an-event",
    }
    lab.site.kubectl("create", "-f", "-", input=json.dumps(event))

    archive = lab.directory / "support.tar"
    result = json.loads(lab.hub.corbel("cluster", "support-bundle", CLUSTER, "--out", archive, "-o", "json"))
    test.check("`corbel cluster support-bundle` misses nothing", not result["missing"], result["missing"] or "")
    with tarfile.open(archive) as tar:
        files = {item.name.removeprefix("support-bundle/"): tar.extractfile(item).read().decode() for item in tar}
    for path, part in [
        ("hub/edgeclusters.json", worker.name),
        ("hub/clusterrevisions.json", CLUSTER),
        ("site/state.txt", f"kube-apiserver-{control.name}"),
        ("site/state.txt", "a pod has printed ***"),
        ("site/state.txt", '"currentRevision"'),
        ("site/state.txt", "kind: HostMachine"),
        (f"hosts/{control.name}.log", "corbel-agent"),
        (f"hosts/{worker.name}.log", "corbel-agent"),
    ]:
        text = files.get(path, "")
        test.check(f"{path} has {part}", part in text, "" if part in text else text[:2000] or list(files))
    keys = [control.run("cat", "/etc/kubernetes/pki/ca.key"), worker.run("cat", HOST_KEY)]
    secrets = ["planted", *(key.splitlines()[2] for key in keys)]
    leaks = [path for path, text in files.items() if any(secret in text for secret in secrets)]
    test.check("no file has a planted secret or a private key", not leaks, leaks or "")


def return_with_expired_certificates(test: Scenario, control: Host, worker: Host):
    lab = test.lab
    keys = field(lab.site.get(f"{SITE_API}/edgeclusters/{CLUSTER}"), "status", "hostKeys", default={})
    test.require("the site knows the keys of its hosts", worker.name in keys, list(keys))
    lab.hub.kill()
    worker.run("systemctl", "stop", "corbel-agent", "kubelet")
    host_ca = [(lab.hub.data / f"pki/hosts.{part}").read_text() for part in ["pem", "key"]]
    expire(worker, HOST_CERTIFICATE, HOST_KEY, host_ca)
    cluster_ca = [control.run("cat", f"/etc/kubernetes/pki/ca.{part}") for part in ["crt", "key"]]
    expire(worker, KUBELET_CERTIFICATE, KUBELET_CERTIFICATE, cluster_ca)
    worker.run("sync")
    worker.cut_power()
    test.say(f"the hub is killed, and {worker.name} boots with expired certificates for its agent and its kubelet")
    worker.power_on()
    test.expect("its kubelet gets a new certificate", lambda: (is_valid(worker, KUBELET_CERTIFICATE), ""), RENEWAL)
    checks.expect_rejoined(test, [worker])

    def has_left():
        left = [name(node) for node in lab.nodes()] + list(test.host_machines())
        return worker.name not in left, left

    def has_joined():
        task = field(test.host_machines().get(worker.name), "status", "task")
        return worker.name in [name(node) for node in lab.nodes()], task

    lab.site.kubectl("scale", "-n", SITE_NAMESPACE, WORKERS, "--replicas", 0)
    test.expect(f"{worker.name} gets the task to leave, and reports its end", has_left)
    checks.expect_reset(test, worker)
    # Now it has no certificate of kubelet either.
    lab.site.kubectl("scale", "-n", SITE_NAMESPACE, WORKERS, "--replicas", 1)
    test.expect(f"{worker.name} gets the task to join", has_joined)
    test.check("its certificate from the hub is still expired", not is_valid(worker, HOST_CERTIFICATE))

    lab.hub.start()
    test.expect("the hub is back, and renews it", lambda: (is_valid(worker, HOST_CERTIFICATE), ""))
    test.expect_green()


def expire(host: Host, path: str, key_path: str, ca: list[str]):
    """Replaces a certificate with one that differs only in that it ends now. `ca` is a certificate and its key."""
    text = host.run("cat", path)
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "ca.pem").write_text("\n".join(ca))
        (Path(directory) / "key.pem").write_text(host.run("cat", key_path))
        x509 = ["openssl", "x509", "-copy_extensions", "copy"]
        request = shell(*x509, "-x509toreq", "-key", "key.pem", input=text, cwd=directory)
        expired = shell(*x509, "-req", "-CA", "ca.pem", "-days", 0, input=request, cwd=directory)
    # kubelet keeps its key in the same file.
    host.run("tee", path, input=expired + text.partition("-----END CERTIFICATE-----")[2].lstrip())


def is_valid(host: Host, path: str) -> bool:
    text = host.run("cat", path)
    try:
        shell("openssl", "x509", "-noout", "-checkend", 3600, input=text)
        return True
    except LabError:
        return False
