"""The starter's local volumes as an add-on profile, with the images of PostgreSQL and of restic."""

import re
import textwrap

from corbel_dev.lab import releases
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import FIRST_VERSION, PROFILE, resource
from corbel_dev.lab.shell import PROJECT
from corbel_dev.versions import VERSIONS

from . import database

CHART = "local-path-provisioner"
IMAGES = [
    f"docker.io/rancher/{CHART}:v{VERSIONS.version(CHART)}",
    f"docker.io/library/busybox:{VERSIONS.version('busybox')}",
    "docker.io/restic/restic:0.18.1",
]
PROFILES = [{"name": PROFILE, "version": FIRST_VERSION}, {"name": "storage", "version": "1.0.0"}]


def values() -> str:
    """Returns the values of the starter's own layer, with the image of PostgreSQL."""
    profile = (PROJECT / "packaging/starter/profile.yaml").read_text()
    own = textwrap.dedent(re.search(r"type: csi\n.*?values: \|\n(.*?\n)\n", profile, re.DOTALL)[1])
    return own.replace("@busybox@", VERSIONS.version("busybox")).replace("pack:\n", database.VALUES, 1)


def download():
    releases.chart(CHART)
    database.image()
    for name in IMAGES:
        releases.image(name)


def push(hub: Hub):
    hub.corbel("pack", "push", releases.chart(CHART), "--target-namespace=local-path-storage")
    hub.corbel("image", "push", database.image(), database.IMAGE)
    for name in IMAGES:
        hub.corbel("image", "push", releases.image(name), name)
    pack = {"name": CHART, "version": VERSIONS.version(CHART)}
    layer = {"name": "storage", "type": "addon", "pack": pack, "values": values()}
    hub.apply(resource("ClusterProfile", "storage", {"type": "add-on", "version": "1.0.0", "layers": [layer]}))
