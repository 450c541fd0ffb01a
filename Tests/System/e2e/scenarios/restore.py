"""A deleted namespace comes back from a snapshot, although the hub and the agent are killed at every step."""

import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, SITE_NAMESPACE, health

from .. import checks, etcd, recovery
from ..scenario import PROVISIONING, Scenario

IS_SMALL = True
VOLUME = "/var/lib/longhorn/replica"
INVENTORIES = f"/api/v1/namespaces/{SITE_NAMESPACE}/configmaps?labelSelector=corbel.dev/layer"


def run(test: Scenario):
    lab = test.lab
    control, worker = hosts = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]), backup={"drillIntervalMinutes": 1})
    test.expect("a scheduled snapshot is stored at the hub", lambda: is_scheduled(test))
    test.expect("a snapshot passes the restore drill", lambda: (bool(drill(test).get("passedAt")), drill(test)))
    explanation = lab.hub.attempt("explain", CLUSTER).stdout
    test.check("`corbel explain` shows its age", "last passed a restore drill" in explanation, explanation)

    uid = recovery.create_application(test)
    token = lab.site.kubectl("-n", recovery.NAMESPACE, "create", "token", "default").strip()
    worker.run("install", "-D", "/etc/hostname", VOLUME)
    layers = layer_identities(test)
    test.require("the layers have inventories", bool(lab.site.items(INVENTORIES)))
    snapshot = recovery.take_snapshot(test)
    test.roll_out(test.propose(lab.change("1.0.1", web={"values": "greeting: Open late"})))

    test.say(f"the archive on {control.name} is damaged, so the restore has to use the hub's copy")
    control.run("truncate", "--size=-1", snapshot["status"]["path"])
    lab.site.kubectl("delete", "namespace", recovery.NAMESPACE, timeout=180)
    lab.site.kubectl("create", "configmap", "later")
    test.expect("the next drill fails, and the cluster is Yellow", lambda: has_failed_drill(test))
    revision = int(lab.site.get("/api/v1/namespaces")["metadata"]["resourceVersion"])

    plan = json.loads(lab.hub.corbel("cluster", "restore", CLUSTER, "--dry-run", "-o", "json"))
    is_right = plan["snapshot"] == name(snapshot) and plan["resetHosts"] == checks.names(hosts)
    test.check("the plan has the newest snapshot, its age, and both hosts", is_right and plan["ageSeconds"] > 0, plan)
    restore = recovery.start(test, snapshot)
    kill_at_each_step(test, restore, control)
    recovery.expect_completed(test, restore, uid)
    pending = lab.updates()[-1]
    test.require(
        "the update that followed the snapshot awaits approval again",
        not field(pending, "spec", "approval", "approved"),
        name(pending),
    )
    test.roll_out(pending)
    test.expect_green()

    maps = [name(item) for item in lab.site.items("/api/v1/namespaces/default/configmaps")]
    test.check("what was created after the snapshot is gone", "later" not in maps, maps)
    now = int(lab.site.get("/api/v1/namespaces")["metadata"]["resourceVersion"])
    test.check("etcd's revision is beyond all that clients saw", now > revision + 10**8, f"{revision}, then {now}")
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token}}
    status = json.loads(lab.site.kubectl("create", "-f", "-", "-o", "json", input=json.dumps(review)))["status"]
    test.check("a service account's token is still valid", status.get("authenticated") is True, status)
    found = layer_identities(test)
    test.check("the layers were adopted, and not installed again", found == layers, found ^ layers or "")
    test.check(f"{worker.name} has kept the data of its volumes", worker.path(VOLUME).exists())
    kept = f"/var/lib/etcd-before-restore/{restore['metadata']['uid']}.db"
    test.expect("the former etcd database is kept", lambda: (True, control.run("etcdutl", "snapshot", "status", kept)))
    test.expect("the prepared keys and data are removed", lambda: is_clean(control))
    test.expect(
        "a snapshot of the restored cluster passes the drill",
        lambda: (bool(drill(test).get("passedAt")) and "failure" not in drill(test), drill(test)),
    )
    etcd.expect_members(test, [control])
    checks.expect_web(test, hosts)


def kill_at_each_step(test: Scenario, restore: dict, host: Host):
    """Each condition stays true in the later steps, so one that passes quickly is not waited for in vain."""
    uid = restore["metadata"]["uid"]

    def has_data() -> bool:
        return host.path(f"/var/lib/etcd/member/restore-{uid}").exists()

    def pivot() -> str | None:
        return field(test.lab.cluster(), "status", "pivot", "step")

    steps = {
        "the preparation": lambda _: host.path(f"/var/lib/corbel/restore/{uid}").exists(),
        "the reset": lambda phase: phase != "Preparing" and not host.path("/etc/kubernetes/admin.conf").exists(),
        "the restore of etcd's data": lambda _: has_data(),
        "the start of Kubernetes": lambda _: host.path("/etc/kubernetes/manifests/kube-apiserver.yaml").exists(),
        "the pivot": lambda _: pivot() not in [None, "Aborted"],
        "the worker's join": lambda _: pivot() in ["Released", "Deleted"],
    }
    for step, is_reached in steps.items():

        def observe():
            phase, waits = recovery.phase(test, restore)
            is_past = phase == "Completed" or step in ["the preparation", "the reset"] and has_data()
            return is_past or is_reached(phase), waits

        test.expect(f"the hub and the agent are killed in {step}", observe, PROVISIONING)
        test.lab.hub.kill()
        # `systemctl kill` fails while the agent is between two starts.
        host.run(
            "sh",
            "-c",
            "until systemctl kill --signal=KILL --kill-whom=main corbel-agent; do sleep 0.2; done",
            timeout=60,
        )
        test.lab.hub.start()


def drill(test: Scenario) -> dict:
    return field(test.lab.cluster(), "status", "restoreDrill", default={})


def has_failed_drill(test: Scenario):
    cluster = test.lab.cluster()
    reasons = [finding["reason"] for finding in field(cluster, "status", "health", "reasons", default=[])]
    return "RestoreDrillFailed" in reasons and health(cluster).startswith("Yellow"), f"{health(cluster)}; {drill(test)}"


def is_scheduled(test: Scenario):
    snapshots = test.lab.hub.api.items(f"{CORBEL_API}/etcdsnapshots")
    found = [(field(item, "spec", "trigger"), field(item, "status", "phase")) for item in snapshots]
    return ("Schedule", "Stored") in found, found


def layer_identities(test: Scenario) -> set[tuple[str, str]]:
    """Returns the names and UIDs of the layers' inventories, and of the web application's Deployment."""
    objects = test.lab.site.items(INVENTORIES) + test.lab.site.items("/apis/apps/v1/namespaces/web/deployments")
    return {(name(item), item["metadata"]["uid"]) for item in objects}


def is_clean(host: Host):
    left = [path.name for path in host.path("/var/lib/corbel/restore").iterdir()]
    return not left, left or ""
