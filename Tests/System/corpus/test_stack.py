"""Plans the examples with local copies of their packs, lets a kube-apiserver check their objects, and compares
their container images with the lists that the projects publish. `make stack` runs it.

The directory has NAME-VERSION.tgz for each chart that the profiles name, as `helm pull` saves it, and
NAME-VERSION.yaml with the manifests of each pack in examples/push-packs. The lists of image_lists.py are downloaded
there as NAME-VERSION.images."""

import os
import subprocess
import tempfile
import time
from hashlib import sha256
from pathlib import Path

import pytest
import yaml

from corbel_dev import control_plane
from corbel_dev.lab.shell import PROJECT

from . import image_lists
from .api_server import APIServer
from .project import Failure, Project, manifest, scratch_project

EXAMPLES = PROJECT / "examples"
ALTERNATIVES = [["calico-rook-ceph"], ["flannel-longhorn", "traefik"]]


def read(pattern: str) -> list[dict]:
    return [item for path in sorted(EXAMPLES.glob(pattern)) for item in yaml.safe_load_all(path.read_text())]


def push(reference: dict, directory: Path, project: Project):
    """Stores a pack as the hub would import it, or as examples/push-packs would push it."""
    name, version, registry = reference["name"], reference["version"], reference.get("registry")
    source = directory / f"{name}-{version}.{'tgz' if registry else 'yaml'}"
    options = ["--name", name, "--pack-version", version, "--print"]
    with tempfile.TemporaryDirectory() as scratch:
        if name == "portworx":
            versions = image_lists.path(f"{name}-{version}", directory)
            subprocess.run([EXAMPLES / "add-px-versions", source.with_suffix(".tgz"), versions, scratch], check=True)
            source = Path(scratch) / name
            options += ["--layer", "csi"]
        pack = project.corbel("pack", "push", source, *options)
    if registry:
        pack["metadata"]["name"] = f"{registry}.{pack['metadata']['name']}"
        pack["spec"]["registry"] = registry
    project.apply([pack])


def prepare(cluster: dict, directory: Path, project: Project):
    """Stores all that the cluster needs, with a small file in place of the OS and Kubernetes images."""
    names = [profile["name"] for profile in cluster["spec"]["profiles"]]
    profiles = [profile for profile in read("profiles/*.yaml") if profile["metadata"]["name"] in names]
    packs = [item for item in read("packs/*.yaml") + read("../Tests/Support/edge-k8s.yaml") if item["kind"] == "Pack"]
    hosts = [manifest("EdgeHost", name, {}) for name in cluster["spec"]["pools"][0]["hosts"]]
    for layer in (layer for profile in profiles for layer in profile["spec"]["layers"]):
        if layer["type"] not in ("os", "k8s") and "pack" in layer:
            push(layer["pack"], directory, project)
    # The file has no header, so the hub knows it as Kubernetes only by its digest.
    content, name = b"hsqs, the magic number of an image", "corbel/edge-k8s:1.33.6"
    for pack in packs:
        pack["spec"]["values"] = pack["spec"]["values"].replace(name, f"{name}@sha256:{sha256(content).hexdigest()}")
    project.apply(packs + profiles + hosts)
    with tempfile.NamedTemporaryFile(suffix=".img") as image:
        Path(image.name).write_bytes(content)
        project.corbel("image", "push", image.name, "corbel/system:1.0.0")


def check_images(layers: list[dict], directory: Path):
    bundled = {image for layer in layers for image in layer.get("images", [])}
    print(f"  a bundle has {len(bundled)} container images:", *sorted(bundled), sep="\n    ")
    for pack in (f"{layer['pack']}-{layer['version']}" for layer in layers if "pack" in layer):
        if pack in image_lists.LISTS:
            print(f"  {image_lists.compare(pack, bundled, directory)}", flush=True)


def check(cluster: dict, directory: Path, server: APIServer):
    with scratch_project() as project:
        prepare(cluster, directory, project)
        for title in ("first", "second"):
            start = time.monotonic()
            plan = project.plan([cluster])
            print(f"  {title} plan: {time.monotonic() - start:.1f} s", flush=True)
        for warning in plan.get("warnings", []):
            print(f"  warning: {warning['message']}")
        project.apply([cluster])
        objects = project.rendered(cluster["metadata"]["name"])
        check_images(project.layers(cluster["metadata"]["name"]), directory)
    server.check(objects)
    print(f"  kube-apiserver accepts all {len(objects)} objects", flush=True)


def test_stack():
    packs = [layer["pack"] for profile in read("profiles/*.yaml") for layer in profile["spec"]["layers"]]
    if outdated := image_lists.LISTS.keys() - {f"{pack['name']}-{pack['version']}" for pack in packs}:
        pytest.fail(f"no example uses {', '.join(sorted(outdated))}: update the versions in image_lists.py")
    [site] = read("site.yaml")
    clusters = [site]
    for names in ALTERNATIVES:
        spec = {**site["spec"], "variables": {}, "profiles": [{"name": name, "version": "1.0.0"} for name in names]}
        clusters.append({**site, "spec": spec})
    failures = 0
    with control_plane.running(controllers=[]) as plane:
        for cluster in clusters:
            print(", ".join(profile["name"] for profile in cluster["spec"]["profiles"]), flush=True)
            try:
                check(cluster, Path(os.environ["PACKS"]).resolve(), APIServer(plane))
            except Failure as failure:
                print(f"  {failure}", flush=True)
                failures += 1
    assert not failures
