"""An argument keeps the API server from starting after a power cut. Its correction reaches the host from the hub."""

import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import CLUSTER, first_wait, health

from .. import checks, processes
from ..scenario import Scenario

IS_SMALL = True
# Someone copied the policy to the host by hand, into a directory that a reboot empties.
POLICY = "/run/audit/policy.yaml"
BAD = {
    "clusterConfiguration": {
        "apiServer": {
            "extraArgs": [{"name": "audit-policy-file", "value": POLICY}, {"name": "audit-log-path", "value": "-"}],
            "extraVolumes": [
                {"name": "audit", "hostPath": "/run/audit", "mountPath": "/run/audit", "pathType": "DirectoryOrCreate"}
            ],
        }
    }
}
# Without the argument, and with a value that shows whether the worker follows.
CORRECTED = {"kubeletConfiguration": {"maxPods": 150}}
# Hosts report an outage after two minutes, and kubelet restarts a crashing container with a growing delay.
OUTAGE = 420


def run(test: Scenario):
    lab = test.lab
    control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))

    test.say("an argument that passes its trial")
    control.path("/run/audit").mkdir()
    control.path(POLICY).write_text("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]\n")
    test.roll_out(test.propose(change(test, "1.0.1", BAD)), "--downtime")
    control.run("sync")
    control.cut_power()
    control.power_on()

    def is_down():
        seen = health(lab.cluster())
        return seen.startswith("Red: Kubernetes is down"), seen

    test.expect("after a power cut, the hub shows that Kubernetes is down", is_down, OUTAGE)

    test.say("the correction")
    update = test.propose(change(test, "1.0.2", CORRECTED))
    test.approve(update, "--downtime")
    test.expect(
        "an ordinary approval only waits",
        lambda: (bool(checks.waits(test.current(update), "KubernetesDown")), first_wait(test.current(update))),
    )
    explanation = lab.hub.attempt("explain", CLUSTER).stdout
    test.check("`corbel explain` names the remedy", f"{name(update)} -n default --repair" in explanation, explanation)

    test.approve(update, "--repair")
    test.expect(
        f"the hub repairs {control.name}",
        lambda: (bool(checks.waits(test.current(update), "Repairing")), first_wait(test.current(update))),
    )
    test.check(f"the hub has no task for {worker.name}", not assigned_task(test, worker), assigned_task(test, worker))

    def repaired():
        status = field(checks.edge_host(test, control), "status", "repair", default={})
        return status.get("phase") in ["Done", "Reverted", "Failed", "Refused"], status

    test.expect("the repair ends", repaired, OUTAGE)
    _, status = repaired()
    test.require("it has succeeded", status["phase"] == "Done", status)
    after_repair = processes.Snapshot([control])

    test.expect_phase(update, seconds=OUTAGE)
    test.expect(
        "the site has updated the worker too",
        lambda: (
            all(node["status"]["capacity"]["pods"] == "150" for node in lab.nodes()),
            {name(node): node["status"]["capacity"]["pods"] for node in lab.nodes()},
        ),
    )
    checks.check_untouched(test, f"{control.name} since its repair", after_repair)
    manifest = control.path("/etc/kubernetes/manifests/kube-apiserver.yaml").read_text()
    test.check("the site's earlier task has not brought the argument back", POLICY not in manifest)
    test.check("the hub has withdrawn its task", not assigned_task(test, control), assigned_task(test, control))
    test.expect_green()


def change(test: Scenario, version: str, config: dict) -> list[dict]:
    return test.lab.change(version, k8s={"values": json.dumps({"cluster": {"config": config}}, indent=2)})


def assigned_task(test: Scenario, host) -> dict | str:
    return field(checks.edge_host(test, host), "status", "assignedTask", default="")
