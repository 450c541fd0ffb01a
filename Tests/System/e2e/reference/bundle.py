"""Creates the site's one bundle at a hub of its own, from the projects' registries or from the directory CONTENT."""

import json
import shutil
import socket
from pathlib import Path
from urllib.request import urlopen

from corbel_dev.lab import containers, systems
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import FIRST_VERSION, PACKS
from corbel_dev.lab.programs import CONTENT, content
from corbel_dev.lab.shell import LabError

from . import profiles

FILE = "site.tar"
SNAPSHOTTER = "8.3.0"
SNAPSHOT_CRDS = [
    f"https://raw.githubusercontent.com/kubernetes-csi/external-snapshotter/v{SNAPSHOTTER}/client/config/crd/"
    f"snapshot.storage.k8s.io_{kind}.yaml"
    for kind in ["volumesnapshotclasses", "volumesnapshotcontents", "volumesnapshots"]
]


def create(directory: Path, later_systems: list[dict]):
    """Writes the bundle into a lab's directory, with a version of the infra profile for each OS image."""
    print(f"         creating a bundle from {CONTENT or 'the registries'}", flush=True)
    crds = snapshot_crds()
    images = [systems.system(FIRST_VERSION), *(systems.system(**arguments) for arguments in later_systems)]
    source = directory / "source"
    source.mkdir()
    hub = Hub(source, _free_port(), listen="127.0.0.1")
    try:
        hub.start()
        for image in [*images, systems.kubernetes()]:
            hub.publish(image)
        _push_lab_packs(hub, crds)
        if CONTENT:
            _push_content(hub)
        else:
            hub.corbel("apply", "-f", profiles.EXAMPLES / "packs/registries.yaml")
        # A bundle follows a cluster's own values, which decide the images, only if it is made for that cluster.
        clusters = [_model_cluster(number, image.version) for number, image in enumerate(images)]
        hub.apply(*(profiles.infrastructure(image.version) for image in images), *profiles.add_ons(), *clusters)
        hub.corbel(
            "bundle",
            "create",
            directory / FILE,
            "--key",
            systems.signing_key(),
            *(f"--cluster={cluster['metadata']['name']}" for cluster in clusters),
        )
    finally:
        hub.kill()
        shutil.rmtree(hub.data, ignore_errors=True)


def _model_cluster(number: int, version: str) -> dict:
    name = f"model-{number}"
    pool = {"name": "control-plane", "role": "control-plane", "hosts": [name]}
    return profiles.merged(profiles.cluster(version), {"metadata": {"name": name}, "spec": {"pools": [pool]}})


def _push_lab_packs(hub: Hub, crds: str):
    hub.corbel(
        "pack",
        "push",
        "-",
        "--name=csi-hostpath",
        "--pack-version=1.17.0",
        "--layer=csi",
        "--target-namespace=kube-system",
        input=f"{crds}\n---\n{(profiles.FILES / 'csi-hostpath.yaml').read_text()}",
    )
    hub.corbel("apply", "-f", PACKS / "nginx.yaml")
    containers.write_layout(hub.data / "nginx", containers.nginx_image())
    hub.corbel("image", "push", hub.data / "nginx", containers.NGINX_IMAGE)


def push_images(hub: Hub):
    """Stores the images of CONTENT."""
    images = content("images")
    for marker in sorted(images.rglob("oci-layout")):
        hub.corbel("image", "push", marker.parent, marker.parent.relative_to(images))


def _push_content(hub: Hub):
    """Stores the images, and the charts as the hub would import them from their repositories."""
    push_images(hub)
    for profile in [profiles.infrastructure(FIRST_VERSION), *profiles.add_ons()]:
        for reference in (layer["pack"] for layer in profile["spec"]["layers"] if "registry" in layer["pack"]):
            chart = content(f"packs/{reference['name']}-{reference['version']}.tgz")
            pack = json.loads(hub.corbel("pack", "push", chart, "--print", "--output=json"))
            pack["metadata"]["name"] = f"{reference['registry']}.{pack['metadata']['name']}"
            pack["spec"]["registry"] = reference["registry"]
            hub.apply(pack)


def snapshot_crds() -> str:
    if CONTENT:
        return content(f"packs/snapshot-crds-{SNAPSHOTTER}.yaml").read_text()
    try:
        return "\n---\n".join(urlopen(url, timeout=60).read().decode() for url in SNAPSHOT_CRDS)
    except OSError as error:
        raise LabError(
            f"cannot download the CRDs of volume snapshots: {error}. Without access to the internet, "
            "set CONTENT=DIR: see docs/development/lab.md"
        ) from None


def _free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]
