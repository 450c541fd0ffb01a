"""Mistakes that `make-slot-image` reports before a system is on its way to a site, and what it writes."""

import hashlib
import io
import json
import subprocess
import tarfile
from argparse import Namespace
from importlib.machinery import SourceFileLoader
from importlib.util import module_from_spec, spec_from_loader
from pathlib import Path

import pytest

PROGRAM = Path(__file__).parents[2] / "packaging/make-slot-image"
maker = module_from_spec(spec_from_loader("maker", SourceFileLoader("maker", str(PROGRAM))))
maker.__loader__.exec_module(maker)


PROGRAMS = [f"usr/bin/{name}" for name in ["kubelet", "kubeadm", "kubectl", "etcdctl", "etcdutl"]]
UNITS = [f"usr/lib/systemd/system/{name}" for name in ["kubelet.service", "kubelet.service.d/10-kubeadm.conf"]]


@pytest.fixture
def kubernetes(tmp_path):
    """A system with all parts of Kubernetes."""
    for name in PROGRAMS + UNITS:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch(mode=0o755 if name in PROGRAMS else 0o644)
    return tmp_path


def test_complete_kubernetes(kubernetes):
    maker.check_kubernetes(kubernetes)


@pytest.mark.parametrize("name", PROGRAMS + UNITS)
def test_part_of_kubernetes_missing(kubernetes, name):
    (kubernetes / name).unlink()
    with pytest.raises(SystemExit, match=f"lacks [a-z./]*{Path(name).name}:"):
        maker.check_kubernetes(kubernetes)


@pytest.mark.parametrize("name", PROGRAMS)
def test_program_not_executable(kubernetes, name):
    (kubernetes / name).chmod(0o644)
    with pytest.raises(SystemExit, match=f"lacks {Path(name).name}:"):
        maker.check_kubernetes(kubernetes)


def test_system_without_kubernetes(kubernetes):
    for name in PROGRAMS:
        (kubernetes / name).unlink()
    maker.check_kubernetes(kubernetes)


def test_firmware_can_be_installed():
    command = maker.bootstrap_command(Namespace(
        suite="bookworm", kernel="linux-image-amd64", package=["firmware-realtek"], without=[]))
    assert "--components=main,non-free-firmware" in command


def test_cache_keeps_only_complete_roots(tmp_path):
    script = f'mkdir "$1" && echo run >> {tmp_path}/runs && test -e {tmp_path}/works'
    command = ["sh", "-c", script, "sh"]
    with pytest.raises(subprocess.CalledProcessError):
        maker.cached_root(tmp_path / "cache", command)
    (tmp_path / "works").touch()
    root = maker.cached_root(tmp_path / "cache", command)
    assert maker.cached_root(tmp_path / "cache", command) == root
    assert (tmp_path / "runs").read_text() == 2 * "run\n"
    assert maker.cached_root(tmp_path / "cache", ["mkdir"]) != root


def test_compression_that_boot_loader_cannot_read(tmp_path):
    words = [PROGRAM, tmp_path / "image", "--agent", "agent", "--version", "1.0.0", "--compression", "lz4"]
    assert "GRUB could not read the kernel" in subprocess.run(words, capture_output=True, text=True).stderr


def test_boot_loader_reads_compressed_system(tmp_path):
    kernel = b"a kernel that can be compressed" * 100_000
    (tmp_path / "root/boot").mkdir(parents=True)
    (tmp_path / "root/boot/vmlinuz").write_bytes(kernel)
    image = tmp_path / "image"
    maker.write(tmp_path / "root", image)
    assert image.stat().st_size < len(kernel) / 2
    read = subprocess.run(["grub-fstest", image, "cat", "(loop0)/boot/vmlinuz"], check=True, capture_output=True)
    assert read.stdout == kernel


@pytest.mark.parametrize("version, name, contained", [
    ("1.0.0", "sample-1.0.0", ["1.33.6"]),
    ("1.0.0+Build", "sample-1.0.0-build", None),
])
def test_hub_accepts_pack(site, tmp_path, capsys, version, name, contained):
    if contained:
        (tmp_path / "usr/bin").mkdir(parents=True)
        (tmp_path / "usr/bin/kubeadm").write_text(f"#!/bin/sh\necho v{contained[0]}\n")
        (tmp_path / "usr/bin/kubeadm").chmod(0o755)
    image = tmp_path / "system.img"
    image.write_bytes(b"hsqs, the magic number of a system image")
    digest = hashlib.sha256(image.read_bytes()).hexdigest()
    maker.write_pack(tmp_path, Namespace(output=image, name="sample", version=version))
    reference = f"corbel/sample:{version.replace('+', '_')}"
    assert f"corbel image push {image} {reference}\n" in capsys.readouterr().out
    assert site.corbel("image", "push", image, reference) == f"docker.io/{reference}@sha256:{digest}\n"
    site.corbel("apply", "--no-wait", "-f", tmp_path / f"{name}.yaml")
    spec = site.get("packs", name)["spec"]
    assert (spec["name"], spec["version"], spec.get("kubernetesVersions")) == ("sample", version, contained)
    assert spec["values"].endswith(f"uri: {reference}@sha256:{digest}\n")


def archive(path, manifest):
    with tarfile.open(path, "w") as tar:
        for name, content in {"manifest.json": json.dumps(manifest).encode(), "image.json": b"{}"}.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return path


def test_images_are_named_as_in_containerd(tmp_path):
    names = {
        "registry.k8s.io/pause:3.10": "registry.k8s.io/pause:3.10",
        "busybox:1": "docker.io/library/busybox:1",
        "calico/node:v3.30.0": "docker.io/calico/node:v3.30.0",
        "localhost/own:1": "localhost/own:1",
        "registry:5000/own:1": "registry:5000/own:1",
    }
    file = archive(tmp_path / "images.tar", [{"Config": "image.json", "RepoTags": [name]} for name in names])
    assert maker.images_in(file) == dict.fromkeys(names.values(), f"sha256:{hashlib.sha256(b'{}').hexdigest()}")


def test_images_without_names(tmp_path):
    with pytest.raises(SystemExit, match="its images have no names"):
        maker.images_in(archive(tmp_path / "images.tar", [{"RepoTags": None}]))
