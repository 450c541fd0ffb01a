"""An update and a removal wait for volume snapshots and storage probes, and a plan names a virtual machine.

The CRDs are the projects' own. The scenario writes the status that their controllers would: none of them runs."""

import json

from corbel_dev.lab.api import API, field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, PROFILE, resource

from .. import checks, storage_crds
from ..scenario import Scenario

IS_SMALL = True
ON_REQUEST = True
VERSION = "1.0.1"
POLICY = {"name": "data", "namespace": "default", "selector": "app=till", "interval": "1m", "retain": 1}
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots"
REBOOT = "stages: {initramfs: [{name: plan, files: [{path: /etc/floor-plan, content: aisle 7}]}]}\n"
MAX_PODS = "cluster: {config: {kubeletConfiguration: {maxPods: 150}}}\n"

VOLUME, CEPH, STORAGE_NODE = "volumes.longhorn.io/data", "cephclusters/data", "storagenodes/data"
# For each default probe: its object, a status that fails it, the text of its wait, and a status that passes it.
PROBES = [
    (VOLUME, {"robustness": "degraded"}, 'the Volume data has "degraded"', {"robustness": "healthy"}),
    (CEPH, {"ceph": {"health": "HEALTH_WARN"}}, '"HEALTH_WARN"', {"ceph": {"health": "HEALTH_OK"}}),
    (STORAGE_NODE, {"phase": "Degraded"}, 'the StorageNode data has "Degraded"', {"phase": "Online"}),
]


def blocker() -> str:
    return "" if storage_crds.DIRECTORY else "needs `CRDS=DIR`"


def run(test: Scenario):
    crds = storage_crds.load()
    control, worker = test.start_hosts(2)
    create_cluster(test, crds, checks.pools(control, [worker]))
    create_objects(test.lab.site, worker.name)

    first = expect_snapshot(test, "schedule", "the site takes a scheduled snapshot of the claim")
    set_status(test.lab.site, f"volumesnapshots/{first}", {"readyToUse": True})

    shown = test.lab.hub.attempt(
        "plan", CLUSTER, "-f", "-", input=documents(test.lab.change("1.0.2", os={"values": REBOOT}))
    )
    finding = f"the virtual machine default/till cannot migrate, and blocks the drain of {worker.name}"
    test.check("the plan of a reboot names the virtual machine", finding in shown.stdout, shown.stdout + shown.stderr)

    update_hosts(test)
    check_retention(test, first)
    remove_worker(test, control, worker)


def item(api_version: str, kind: str, name: str = "data", **fields) -> dict:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "default"}, **fields}


def create_cluster(test: Scenario, crds: list[dict], pools: list[dict]):
    objects = [*crds, item("core.libopenstorage.org/v1", "StorageCluster")]
    manifests = [{"name": f"part-{index}", "content": json.dumps(part)} for index, part in enumerate(objects)]
    profile = test.lab.hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"]
    profile["version"] = VERSION
    profile["layers"].append({"name": "storage", "type": "addon", "manifests": manifests, "volumeSnapshots": [POLICY]})
    test.lab.hub.apply(resource("ClusterProfile", f"{PROFILE}-{VERSION}", profile))
    test.create_cluster(pools, profiles=[{"name": PROFILE, "version": VERSION}])


def create_objects(site: API, host: str):
    """Creates a bound claim, storage that is out of sync, and a virtual machine that cannot migrate."""
    storage = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    claim = item("v1", "PersistentVolumeClaim", spec=storage | {"resources": {"requests": {"storage": "1Mi"}}})
    claim["metadata"]["labels"] = {"app": "till"}
    machine = item(
        "kubevirt.io/v1",
        "VirtualMachineInstance",
        "till",
        spec={"domain": {"devices": {}}, "evictionStrategy": "LiveMigrate"},
        status={
            "phase": "Running",
            "nodeName": host,
            "conditions": [{"type": "LiveMigratable", "status": "False", "reason": "DisksNotLiveMigratable"}],
        },
    )
    objects = [
        item("v1", "PersistentVolume", spec=storage | {"capacity": {"storage": "1Mi"}, "hostPath": {"path": "/srv"}}),
        claim,
        machine,
        item("longhorn.io/v1beta2", "Volume"),
        item("ceph.rook.io/v1", "CephCluster", spec={}),
        item("core.libopenstorage.org/v1", "StorageNode"),
    ]
    site.kubectl("create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    for target, failing, _, _ in PROBES:
        set_status(site, target, failing)


def set_status(site: API, target: str, status: dict):
    patch = json.dumps({"status": status})
    site.kubectl("patch", "-n", "default", target, "--subresource", "status", "--type", "merge", "-p", patch)


def snapshots(test: Scenario, cause: str) -> list[str]:
    return list(map(name, test.lab.site.items(f"{SNAPSHOTS}?labelSelector=corbel.dev/snapshot-cause%3D{cause}")))


def expect_snapshot(test: Scenario, cause: str, what: str, besides: str = "") -> str:
    def others() -> list[str]:
        return [found for found in snapshots(test, cause) if found != besides]

    test.expect(what, lambda: (len(found := others()) == 1, found))
    return others()[0]


def expect_wait(test: Scenario, what: str, text: str):
    def is_explained():
        waits = json.loads(test.lab.hub.corbel("explain", CLUSTER, "-o", "json"))["waits"]
        messages = [wait["message"] for wait in waits]
        return any(text in message for message in messages), messages

    test.expect(what, is_explained)


def update_hosts(test: Scenario):
    site = test.lab.site
    update = test.propose(test.lab.change("1.0.3", k8s={"values": MAX_PODS}))
    test.approve(update, "--downtime")
    for target, _, text, passing in PROBES:
        expect_wait(test, f"it waits for {target}", text)
        limits = {node["status"]["capacity"]["pods"] for node in test.lab.nodes()}
        test.check("no host has been updated", "150" not in limits, limits)
        set_status(site, target, passing)
    snapshot = "volumesnapshots/" + expect_snapshot(test, "update", "the update takes a snapshot")
    set_status(site, snapshot, {"readyToUse": False, "error": {"message": "the pool is full"}})
    expect_wait(test, "it waits for the snapshot, and shows the driver's error", "has failed: the pool is full")
    set_status(site, snapshot, {"readyToUse": True, "error": None})
    test.expect_phase(update, seconds=600)
    count = field(test.current(update), "status", "volumeSnapshots")
    test.check("the update has recorded its snapshot", count == 1, count)


def check_retention(test: Scenario, first: str):
    second = expect_snapshot(test, "schedule", "the site has taken the next scheduled snapshot", besides=first)
    found = snapshots(test, "schedule")
    test.check("the first stays while that is not ready", first in found, found)
    set_status(test.lab.site, f"volumesnapshots/{second}", {"readyToUse": True})
    test.expect("then it is deleted", lambda: (first not in (found := snapshots(test, "schedule")), found))

    def is_reported():
        explanation = test.lab.hub.corbel("explain", CLUSTER)
        return "claims: 1, ready snapshots: 2" in explanation, explanation

    test.expect("the hub shows one scheduled snapshot and the update's", is_reported)


def remove_worker(test: Scenario, control: Host, worker: Host):
    lab = test.lab
    set_status(lab.site, VOLUME, {"robustness": "degraded"})
    lab.hub.apply(resource("EdgeCluster", CLUSTER, lab.cluster()["spec"] | {"pools": checks.pools(control, [])}))
    text = f"{worker.name} waits for the probe longhorn-volumes of the layer storage: the Volume data has"
    expect_wait(test, "the removal of the worker waits for the volume", text)
    node = lab.site.get(f"/api/v1/nodes/{worker.name}")
    test.check("its node is not cordoned", not node["spec"].get("unschedulable"), node["spec"])
    set_status(lab.site, VOLUME, {"robustness": "healthy"})
    test.expect_green([control.name], seconds=400)
