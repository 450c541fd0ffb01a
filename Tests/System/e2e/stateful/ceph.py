"""Assembles the image of Ceph, and makes the layer that runs it."""

import json
from pathlib import Path

from corbel_dev.lab import programs
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CORBEL_API, FIRST_VERSION, PROFILE, Lab, resource

from . import database, images

FILES = Path(__file__).parent
IMAGE = "corbel.dev/lab/ceph:16.2"
PACKAGES = ["ceph-fuse", "ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd"]
CSI = ["ceph-csi-3.12.2/cephcsi", "node-driver-registrar-2.14.0/csi-node-driver-registrar"]
VERSION = "1.0.1"
HEALTH = "/api/v1/namespaces/kube-system/configmaps/ceph-health"
PROBE = {
    "name": "ceph-health",
    "object": {"apiVersion": "v1", "kind": "ConfigMap", "namespace": "kube-system", "name": "ceph-health"},
    "path": "data.health",
    "equals": "HEALTH_OK",
    "initialDelay": "15s",
}


def image() -> Path:
    """Returns the image as an OCI layout."""
    return images.layout(IMAGE, images.root("ceph", PACKAGES), [programs.content(f"programs/{path}") for path in CSI])


def add_profile(lab: Lab) -> list[dict]:
    """Gives the hub the images and a profile with Ceph and without add-ons. Returns `spec.profiles` for a cluster."""
    lab.hub.corbel("image", "push", image(), IMAGE)
    lab.hub.corbel("image", "push", database.image(), database.IMAGE)
    scripts = {file.name: file.read_text() for file in (FILES / "scripts").iterdir()}
    metadata = {"name": "ceph", "namespace": "kube-system"}
    files = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": scripts}
    manifests = [
        {"name": "files", "content": json.dumps(files, indent=1)},
        {"name": "ceph", "content": (FILES / "ceph.yaml").read_text()},
    ]
    layer = {"name": "ceph", "type": "addon", "manifests": manifests, "readyToProceed": [PROBE]}
    layer["values"] = database.VALUES
    profile = lab.hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"]
    profile["version"] = VERSION
    profile["layers"] = [*(other for other in profile["layers"] if other["type"] != "addon"), layer]
    lab.hub.apply(resource("ClusterProfile", f"{PROFILE}-{VERSION}", profile))
    return [{"name": PROFILE, "version": VERSION}]


def health(lab: Lab) -> tuple[bool, str]:
    """Returns whether Ceph has reported itself as healthy, and its checks that fail."""
    data = field(lab.site.get(HEALTH, timeout=3), "data", default={})
    return data.get("health") == "HEALTH_OK", data.get("checks", "")


def command(lab: Lab, *words: str) -> str:
    """Runs the command `ceph` on any host."""
    return lab.site.kubectl(
        "exec", "-n", "kube-system", "daemonset/ceph", "-c", "health", "--", "ceph", *words, timeout=60
    )
