"""A cluster's CAs and keys are replaced under traffic, by a command that is interrupted, and the old ones end."""

import base64
import json
import shutil

from corbel_dev.lab.api import field, kubectl
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, control_plane, pool
from corbel_dev.lab.shell import LabError

from .. import checks, etcd, exposure
from ..scenario import PROVISIONING, ROLLOUT, Scenario
from .provision import check_cluster

PKI = "/etc/kubernetes/pki"
KEYS = ["ca.key", "front-proxy-ca.key", "etcd/ca.key", "sa.key", "corbel-encryption.json"]


def run(test: Scenario):
    *servers, worker, late = test.start_hosts(5)

    def pools(workers: list[Host]) -> list[dict]:
        return [control_plane(servers), pool("workers", "worker", workers)]

    test.create_cluster(pools([worker]))
    nodes = checks.names([*servers, worker])
    old_keys, old_kubeconfig = keys(servers[0]), test.lab.directory / "old.kubeconfig"
    shutil.copy(test.lab.site.kubeconfig, old_kubeconfig)
    test.lab.site.kubectl("create", "secret", "generic", "kept", "--from-literal=key=value")
    old_token = test.lab.site.kubectl("create", "token", "default", "--duration=24h").strip()

    with test.under_traffic():
        test.say("the command ends while its first update runs")
        stopped = test.lab.hub.attempt("cluster", "rotate-ca", CLUSTER, "--yes", "--timeout", "20s")
        checks.check_refused(test, "the command is interrupted", stopped, "has not completed")
        test.say("a second command continues the rotation, up to the step Use")
        test.lab.hub.corbel("cluster", "rotate-ca", CLUSTER, "--yes", "--until", "Use", timeout=2 * ROLLOUT)
        test.check("the old kubeconfig still works", is_accepted(old_kubeconfig))
    test.lab.connect()
    with test.under_traffic():
        output = test.lab.hub.corbel("cluster", "rotate-ca", CLUSTER, "--yes", timeout=ROLLOUT)
    test.check("the rotation is complete", "rotation 1, step Complete" in output, output)
    test.expect_green(nodes)

    for server in servers:
        url = f"--server=https://{server.address}:6443"
        test.check(
            f"{server.name} refuses the old certificate",
            not is_accepted(old_kubeconfig, url, "--insecure-skip-tls-verify"),
        )
        kept = [name for name, content in keys(server).items() if content == old_keys[name]]
        test.check(f"{server.name} has none of the old keys", not kept, kept or "")
    test.check("the old token of a service account is refused", not is_authenticated(test, old_token))
    new_token = test.lab.site.kubectl("create", "token", "default").strip()
    test.check("a new one is accepted", is_authenticated(test, new_token))
    stored = base64.b64decode(etcd.etcdctl(servers[0], "get", "/registry/secrets/default/kept")["kvs"][0]["value"])
    test.check("the new key encrypts a Secret from before", stored.startswith(b"k8s:enc:aescbc:v1:corbel-2:"))
    value = field(test.lab.site.get("/api/v1/namespaces/default/secrets/kept"), "data", "key")
    test.check("that Secret is readable", base64.b64decode(value) == b"value")
    test.check("the worker has no key", "PRIVATE KEY" not in worker.run("cat", f"{PKI}/corbel-rotation.json"))
    exposure.check_hidden(test, "a new key", exposure.keys(servers[0]))
    secrets = test.lab.hub.api.kubectl("get", "secrets", "--all-namespaces", "--output", "name")
    test.check("the hub has no key", "ca-rotation" not in secrets, secrets)

    test.say("a host joins after the rotation")
    spec = test.lab.cluster()["spec"] | {"pools": pools([worker, late])}
    test.lab.hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type", "merge", "-p", json.dumps({"spec": spec}))
    test.expect_green(seconds=PROVISIONING)
    etcd.expect_members(test, servers)
    check_cluster(test, [*servers, worker, late])


def keys(host: Host) -> dict[str, str]:
    return {name: host.run("cat", f"{PKI}/{name}") for name in KEYS}


def is_accepted(kubeconfig, *options: str) -> bool:
    try:
        kubectl(kubeconfig, "get", "nodes", *options)
        return True
    except LabError as error:
        # Any other error would say nothing about the credential.
        if "must be logged in" not in str(error) and "provide credentials" not in str(error):
            raise
        return False


def is_authenticated(test: Scenario, token: str) -> bool:
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token}}
    result = test.lab.site.kubectl("create", "--output", "json", "--filename", "-", input=json.dumps(review))
    return field(json.loads(result), "status", "authenticated", default=False)
