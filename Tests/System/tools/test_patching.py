"""`corbel scan` with the real Grype, and the Kubernetes builds of `corbel profile upgrade`, against a hub."""

import json
import os
import shutil
import socket
import subprocess
import tarfile
from pathlib import Path

import pytest

from corbel_dev.lab import advisories, containers, programs, systems
from corbel_dev.lab.cache import sha256
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import PACKS, resource, wait_until
from corbel_dev.lab.shell import ARCHITECTURE, run
from corbel_dev.versions import VERSIONS

OLD, NEW = programs.KUBERNETES, programs.NEXT_KUBERNETES
# The lab's own programs, which the mirror offers under upstream's names. Nothing runs them in a cluster.
ETCD = ["etcd", "etcdctl", "etcdutl"]


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@pytest.fixture
def start_hub(tmp_path, monkeypatch):
    hubs = []
    monkeypatch.setenv("PATH", f"{programs.grype()}:{os.environ['PATH']}")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    run("install", "-D", systems.signing_key(), tmp_path / "config/corbel/signing.key")

    def start(name: str) -> Hub:
        (tmp_path / name).mkdir()
        hubs.append(Hub(tmp_path / name, free_port(), listen="127.0.0.1"))
        hubs[-1].start()
        return hubs[-1]

    yield start
    for hub in hubs:
        hub.kill()


@pytest.fixture
def mirror(tmp_path) -> Path:
    advisories.write_database(tmp_path / "mirror", advisories.PUBLISHED)
    advisories.write_tags(tmp_path / "mirror", "kubernetes", [f"v{OLD}", f"v{NEW}", "v1.35.0-rc.0"])
    advisories.write_tags(tmp_path / "mirror", "containerd", ["v2.3.0", "v2.3.2", "v2.3.10-beta.0", "api/v2.3.11"])
    advisories.write_tags(tmp_path / "mirror", "metallb", ["v0.15.2", "v0.15.3", "v0.16.0"])
    return tmp_path / "mirror"


def containerd(directory: Path, version: str):
    """No package has these releases, and a build runs nothing of containerd but `--version`."""
    script = f"#!/bin/sh\necho containerd github.com/containerd/containerd/v2 v{version}\n"
    run("install", "-D", "/dev/stdin", directory / "containerd", input=script)
    shutil.copy(programs.runtime() / "containerd-shim-runc-v2", directory)


def chart(directory: Path, version: str) -> Path:
    """Returns the package of an empty chart with the name of one of the starter's."""
    text = f"apiVersion: v2\nname: metallb\nversion: {version}\n"
    run("install", "-D", "/dev/stdin", directory / "metallb/Chart.yaml", input=text)
    text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: metallb}}\n"
    run("install", "-D", "/dev/stdin", directory / "metallb/templates/settings.yaml", input=text)
    run(programs.helm() / "helm", "package", "metallb", cwd=directory)
    return directory / f"metallb-{version}.tgz"


def add_profile(hub: Hub, directory: Path):
    """Stores the profile `shop`, whose Kubernetes image has containerd 2.3.0. Its hosts are in agent mode."""
    source = directory / "programs"
    containerd(source, "2.3.0")
    for file in [*(programs.etcd() / name for name in ETCD), programs.runtime() / "runc"]:
        shutil.copy(file, source)
    for name in ["kubeadm", "kubectl", "kubelet"]:
        shutil.copy(programs.kubernetes(OLD) / name, source)
    options = [f"--from={source}", f"--version={OLD}", f"--out={directory}/first.img", "--for-containers"]
    hub.corbel("image", "kubernetes", *options)
    hub.corbel("apply", "-f", PACKS / "bridge.yaml")
    containers.write_layout(directory / "bridge", containers.bridge_image())
    hub.corbel("image", "push", directory / "bridge", containers.BRIDGE_IMAGE)
    hub.corbel("pack", "push", chart(directory, "0.15.2"), "--target-namespace=metallb-system")
    system = {"name": "own", "version": "1.0.0", "layer": "os", "values": "options: {system: {uri: NA}}"}
    layers = [
        {"name": "os", "type": "os", "pack": {"name": "own", "version": "1.0.0"}},
        {"name": "k8s", "type": "k8s", "pack": {"name": "edge-k8s", "version": OLD}},
        {"name": "cni", "type": "cni", "pack": {"name": "bridge", "version": "1.0.0"}},
        {"name": "metallb", "type": "addon", "pack": {"name": "metallb", "version": "0.15.2"}},
    ]
    layers[1]["values"] = "metricsServer: {enabled: false} # not needed\n"
    profile = {"profileName": "shop", "type": "full", "version": "1.0.0", "layers": layers}
    hub.apply(resource("Pack", "own-1.0.0", system), resource("ClusterProfile", "shop-1.0.0", profile))


def publish(mirror: Path, component: str, version: str, source: Path):
    for key, url in VERSIONS.files(component, ARCHITECTURE, version).items():
        file = mirror / url.removeprefix("https://")
        file.parent.mkdir(parents=True, exist_ok=True)
        if key == "archive":
            with tarfile.open(file, "w:gz", compresslevel=0) as archive:
                archive.add(source, "bin")
        else:
            file.symlink_to(source / key)
        sums = mirror / VERSIONS.checksum_url(component, url).removeprefix("https://")
        sums.write_text(f"{sha256(file)}  {file.name}\n")


@pytest.fixture
def registry(tmp_path, monkeypatch):
    """Serves an image under each name that kubeadm lists."""
    address = f"127.0.0.1:{free_port()}"
    storage = {"filesystem": {"rootdirectory": str(tmp_path / "blobs")}}
    (tmp_path / "registry.yaml").write_text(
        json.dumps({"version": "0.1", "http": {"addr": address}, "storage": storage})
    )
    trust = f'[[registry]]\nlocation = "{address}"\ninsecure = true\n'
    run("install", "-D", "/dev/stdin", tmp_path / ".config/containers/registries.conf", input=trust)
    monkeypatch.setenv("HOME", str(tmp_path))
    command = [programs.registry() / "usr/bin/docker-registry", "serve", tmp_path / "registry.yaml"]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as server:
        try:
            assert wait_until(lambda: (True, run("curl", "-sf", address)), 60)[0]
            containers.write_layout(tmp_path / "idle", containers.idle_image("idle", 1))
            for name in {*programs.kubeadm_images(OLD).values(), *programs.kubeadm_images(NEW).values()} | {
                "registry.k8s.io/etcd:3.5.32-0"
            }:
                run("skopeo", "copy", "--quiet", f"oci:{tmp_path}/idle", f"docker://{address}/{name}")
            yield address
        finally:
            server.kill()


def findings(hub: Hub, version: str) -> set[str]:
    """Returns the critical vulnerabilities with a fix that the report has for a Kubernetes image."""
    report = json.loads(hub.corbel("get", "scanreport", "default", "-o", "json"))["spec"]
    [image] = [image for image in report["images"] if f"edge-k8s:{version}@" in image["name"]]
    return set(image.get("critical", []))


def patch_of(hub: Hub, component: str) -> str:
    rows = json.loads(hub.corbel("profile", "outdated", "-o", "json"))["components"]
    [row] = [row for row in rows if row["name"] == component]
    return row.get("patch", "none" if row["known"] else "unknown")


def test_a_vulnerable_containerd_is_found_and_gets_a_build_of_its_own(start_hub, mirror, registry, tmp_path):
    hub = start_hub("hub")
    add_profile(hub, tmp_path)
    assert patch_of(hub, "containerd") == "unknown"
    assert "nothing was scanned" in hub.attempt("scan", "--offline").stderr
    hub.corbel("scan", "--mirror", f"file://{mirror}")
    assert patch_of(hub, "containerd") == "2.3.2"
    assert findings(hub, OLD) == {"CVE-2026-53488"}

    containerd(tmp_path / "fixed", "2.3.2")
    publish(mirror, "containerd", "2.3.2", tmp_path / "fixed")
    publish(mirror, "runc", programs.PACKAGED["runc"]["version"], programs.runtime())
    for version in [OLD, NEW]:
        publish(mirror, "kubernetes", version, programs.kubernetes(version))
        publish(mirror, "etcd", programs.kubeadm_images(version)["etcd"].split(":")[1][:-2], programs.etcd())
    repository = f"oci://{registry}/{VERSIONS.chart('metallb').rpartition('/')[0]}"
    run(programs.helm() / "helm", "push", "--plain-http", chart(tmp_path, "0.15.3"), repository)
    upgrade = ["profile", "upgrade", "shop", "--mirror", f"file://{mirror}", "--registry-mirror", registry]
    [archive] = mirror.glob("github.com/containerd/*/releases/download/*/*.tar.gz")
    whole = archive.read_bytes()
    archive.write_bytes(whole + b"changed")
    assert "does not have the checksum" in hub.attempt(*upgrade).stderr
    archive.write_bytes(whole)
    changes = json.loads(hub.corbel(*upgrade, "-o", "json"))["changes"]
    assert changes == [f"k8s: edge-k8s {OLD} -> {OLD}+2", "metallb: metallb 0.15.2 -> 0.15.3"]
    assert "metallb-system" in hub.corbel("get", "pack", "metallb-0.15.3", "-o", "yaml")
    assert findings(hub, f"{OLD}_2") == set()
    assert "# not needed" in hub.corbel("get", "profile", "shop-1.0.1", "-o", "yaml")
    assert "is up to date" in hub.corbel(*upgrade)

    hub.corbel(*upgrade, f"--kubernetes-version={NEW.rpartition('.')[0]}", "--bundle", tmp_path / "shop.tar")
    far = start_hub("far")
    far.corbel("bundle", "push", tmp_path / "shop.tar", "--public-key", systems.signing_key().with_suffix(".pub"))
    far.corbel("scan", "--offline")
    assert patch_of(far, "kubernetes") == "none"
    assert findings(far, NEW) == set()
