"""Gets the programs, images and charts that no package has, from the directory CONTENT or else from upstream.

Clusters from Kubernetes 1.35 on consist of these, as a user's do. docs/development/lab.md describes CONTENT."""

import json
import os
import tarfile
from pathlib import Path

from ..versions import VERSIONS
from . import programs
from .cache import CACHE, cached, fingerprint
from .programs import CONTENT
from .shell import ARCHITECTURE, run


def blocker() -> str:
    """Says why a scenario with such a cluster cannot run. `make qualify` downloads from upstream only on request."""
    return "" if CONTENT or os.environ.get("REGISTRIES") else "needs `CONTENT=DIR` or `REGISTRIES=1`"


def other_versions() -> dict[str, str]:
    """Returns the versions that CONTENT has in place of the defaults, by the names of the components."""
    file = CONTENT and CONTENT / "versions.json"
    return json.loads(file.read_text()) if file and file.exists() else {}


def component(name: str, version: str | None = None) -> Path:
    """Returns a directory with the programs of a component of versions.json, by default in the version there."""
    version = version or VERSIONS.version(name)

    def build(directory: Path):
        for key, url in VERSIONS.files(name, ARCHITECTURE, version).items():
            file = directory / key
            programs.download_verified(url, file, VERSIONS.checksum_url(name, url))
            file.chmod(0o755)
            if key == "archive":
                unpack(file, directory)

    return programs.in_content(name, version) or cached(CACHE / "programs" / f"{name}-{version}", build)


def unpack(archive: Path, directory: Path):
    """Replaces an archive with the programs in it."""
    with tarfile.open(archive) as tar:
        for member in tar:
            if member.isfile() and member.mode & 0o100:
                program = directory / Path(member.name).name
                program.write_bytes(tar.extractfile(member).read())
                program.chmod(0o755)
    archive.unlink()


def etcd(kubernetes: str) -> Path:
    """Returns a directory with the programs of the etcd that kubeadm chooses."""
    return component("etcd", etcd_version(kubernetes))


def etcd_version(kubernetes: str) -> str:
    return programs.kubeadm_images(kubernetes)["etcd"].rpartition(":")[2].partition("-")[0]


def kubeadm_images(kubernetes: str) -> list[str]:
    """Returns the images of a cluster that has `cluster_configuration`."""
    images = programs.kubeadm_images(kubernetes)
    if dns := cluster_configuration().get("dns"):
        images["coredns"] = f"{images['coredns'].rpartition(':')[0]}:{dns['imageTag']}"
    return list(images.values())


def cluster_configuration() -> dict:
    """Returns the fields of kubeadm's ClusterConfiguration that select the CoreDNS in CONTENT."""
    version = other_versions().get("coredns")
    return {"dns": {"imageTag": f"v{version}"}} if version else {}


def image(name: str) -> Path:
    """Returns an OCI layout with one image."""
    if CONTENT:
        return programs.content(f"images/{name}")
    return cached(
        CACHE / "released-images" / fingerprint(name),
        lambda layout: run("skopeo", "copy", "--remove-signatures", f"docker://{name}", f"oci:{layout}"),
    )


def image_archive(name: str) -> Path:
    """Returns an image in the format of `docker save`."""
    layout = image(name)

    def build(directory: Path):
        # skopeo takes a colon in a path for the start of a tag.
        run("skopeo", "copy", "oci:.", f"docker-archive:{directory}/images.tar:{name}", cwd=layout)

    prefix = name.rpartition("/")[2].replace(":", "-")
    entry = CACHE / "released-archives" / f"{prefix}_{fingerprint(name, layout / 'index.json')}"
    return cached(entry, build, replaces=f"{prefix}_*") / "images.tar"


def chart(name: str) -> Path:
    """Returns the archive of a chart of versions.json."""
    version = VERSIONS.version(name)
    file = f"{name}-{version}.tgz"
    if CONTENT:
        return programs.content(f"packs/{file}")

    def build(directory: Path):
        run(programs.helm() / "helm", "pull", "--destination", directory, f"oci://{VERSIONS.chart(name)}")

    return cached(CACHE / "released-charts" / f"{name}-{version}", build) / file
