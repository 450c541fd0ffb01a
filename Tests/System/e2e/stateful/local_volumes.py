"""The starter's local volumes as an add-on profile, with the images of PostgreSQL and of restic."""

from corbel_dev.lab import releases
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import FIRST_VERSION, PROFILE, resource
from corbel_dev.versions import VERSIONS

from . import database

CHART = "local-path-provisioner"
IMAGES = [
    f"docker.io/rancher/{CHART}:v{VERSIONS.version(CHART)}",
    f"docker.io/library/busybox:{VERSIONS.version('busybox')}",
    "docker.io/restic/restic:0.18.1",
]
PROFILES = [{"name": PROFILE, "version": FIRST_VERSION}, {"name": "storage", "version": "1.0.0"}]
VALUES = f"""\
charts:
  {CHART}:
    storageClass: {{defaultClass: true, defaultVolumeType: local}}
    helperImage: {{tag: {VERSIONS.version("busybox")}}}
"""


def download():
    releases.chart(CHART)
    database.image()
    for name in IMAGES:
        releases.image(name)


def push(hub: Hub):
    hub.corbel("pack", "push", releases.chart(CHART))
    hub.corbel("image", "push", database.image(), database.IMAGE)
    for name in IMAGES:
        hub.corbel("image", "push", releases.image(name), name)
    pack = {"name": CHART, "version": VERSIONS.version(CHART)}
    layer = {"name": "storage", "type": "addon", "pack": pack, "values": VALUES + database.VALUES}
    hub.apply(resource("ClusterProfile", "storage", {"type": "add-on", "version": "1.0.0", "layers": [layer]}))
