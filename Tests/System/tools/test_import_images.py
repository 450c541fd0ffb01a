"""A system's import-images with Debian's containerd, which runs in namespaces of its own. Needs root."""

import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

import pytest

from corbel_dev.lab import programs
from corbel_dev.lab.cache import CACHE, cached
from corbel_dev.lab.shell import PROJECT

SCRIPT = PROJECT / "Sources/Host/ImageBuilder/Assets/import-images"

# Not containerd's default pause image, which it pins by itself.
PAUSE, PROXY, NEXT_PROXY = "registry.k8s.io/pause:v1", "registry.k8s.io/proxy:v1", "registry.k8s.io/proxy:v2"
IMPORTED, PINNED = "corbel.dev/image-id", "io.cri-containerd.pinned"
# Gives containerd empty directories in place of the machine's, and the systems a place to be booted at.
CONTAINERD = """
for directory in /run /var/lib /opt /etc /usr/share; do mount -n -t tmpfs tmpfs $directory; done
mkdir /usr/share/corbel /etc/containerd
printf 'version = 2\n[plugins."io.containerd.grpc.v1.cri".containerd]\nsnapshotter = "native"\n' \\
    > /etc/containerd/config.toml
echo ready
exec containerd > /dev/null 2>&1
"""


def debian_containerd() -> Path:
    """Returns the unpacked package of Debian 12."""
    return cached(
        CACHE / "programs/containerd",
        lambda root: programs.unpack_debian("bookworm", ["containerd"], root, dependencies=False),
    )


class ImportTests(unittest.TestCase):
    def search_path(self) -> str:
        return f"{debian_containerd()}/usr/bin:{os.environ['PATH']}"

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Not every file system can be the base of an overlay.
        self.environment = os.environ | {"PATH": self.search_path(), "CONTAINERD_SNAPSHOTTER": "native"}
        self.containerd = self.enterContext(
            subprocess.Popen(
                ["unshare", "--mount", "--net", "sh", "-ec", CONTAINERD], env=self.environment, stdout=subprocess.PIPE
            )
        )
        self.addCleanup(self.containerd.kill)
        assert self.containerd.stdout.readline() == b"ready\n"
        self.inside("timeout", "60", "sh", "-c", "until ctr version; do sleep 0.1; done")

    def inside(self, *words) -> str:
        result = subprocess.run(
            ["nsenter", f"--target={self.containerd.pid}", "--mount", "--net", *map(str, words)],
            env=self.environment,
            capture_output=True,
            text=True,
        )
        if result.returncode:
            raise RuntimeError(result.stderr)
        return result.stdout

    def ctr(self, *words) -> list[str]:
        return self.inside("ctr", "--namespace", "k8s.io", *words).split()

    def labelled(self, label: str) -> set[str]:
        return set(self.ctr("images", "list", "--quiet", f'labels."{label}"'))

    def digest(self, name: str) -> str:
        return next(word for word in self.ctr("images", "list", f'name=="{name}"') if word.startswith("sha256:"))

    def system(self, *archives: dict[str, str]) -> Path:
        """Makes a system with these archives, each with the content of its images by their names."""
        root = Path(tempfile.mkdtemp(dir=self.directory))
        place = root / "usr/share/corbel/images"
        place.mkdir(parents=True)
        for index, images in enumerate(archives):
            write_archive(place / f"{index}.tar", images)
        (root / "usr/lib/corbel").mkdir(parents=True)
        shutil.copy(SCRIPT, root / "usr/lib/corbel")
        return root

    def boot(self, system: Path) -> int:
        """Returns how many images were unpacked, as does `prepare`."""
        self.inside("mount", "--bind", system / "usr/share/corbel", "/usr/share/corbel")
        return self.inside(system / "usr/lib/corbel/import-images").count("unpacking")

    def prepare(self, system: Path) -> int:
        return self.inside(system / "usr/lib/corbel/import-images", "--next").count("unpacking")

    def test_an_image_is_imported_once_whichever_system_brings_it(self):
        old, new = self.system({PAUSE: "pause", PROXY: "1"}), self.system({NEXT_PROXY: "2", PAUSE: "pause"})
        assert [self.boot(old), self.boot(old), self.prepare(new)] == [2, 0, 2]
        assert [self.prepare(new), self.boot(new), self.boot(old), self.boot(new)] == [0, 0, 0, 0]

    def test_the_images_of_both_slots_stay_pinned(self):
        old, new = self.system({PAUSE: "pause", PROXY: "1"}), self.system({PAUSE: "pause"}, {NEXT_PROXY: "2"})
        self.boot(old)
        self.prepare(new)
        for system in [old, new]:
            self.boot(system)
            assert self.labelled(PINNED) == {PAUSE, PROXY, NEXT_PROXY}
        self.prepare(self.system({PAUSE: "pause"}))
        assert self.labelled(PINNED) == {PAUSE, NEXT_PROXY}

    def test_a_name_keeps_the_image_of_the_booted_system(self):
        old, new = self.system({PROXY: "1"}), self.system({PROXY: "rebuilt", PAUSE: "pause"})
        self.boot(old)
        before = self.digest(PROXY)
        self.prepare(new)
        assert (self.digest(PROXY), self.labelled(IMPORTED)) == (before, {PROXY, PAUSE})
        self.boot(new)
        assert self.digest(PROXY) != before

    def test_kubernetes_images_bring_their_own(self):
        system, old, new = self.system({PAUSE: "pause"}), self.system({PROXY: "1"}), self.system({NEXT_PROXY: "2"})
        self.inside("mkdir", "/run/corbel-kubernetes")
        self.inside("ln", "-s", old, "/run/corbel-kubernetes/active")
        assert self.boot(system) == 2
        self.inside(system / "usr/lib/corbel/import-images", "--next", new / "usr/share/corbel/images")
        assert self.labelled(PINNED) == {PAUSE, PROXY, NEXT_PROXY}

    def test_a_removed_image_is_imported_again(self):
        system = self.system({PAUSE: "pause"}, {PROXY: "1"})
        self.boot(system)
        self.ctr("images", "remove", PROXY)
        assert self.boot(system) == 1

    def test_files_that_a_power_cut_has_emptied_are_replaced(self):
        system = self.system({PAUSE: "pause"})
        self.boot(system)
        self.ctr("images", "label", PAUSE, f"{IMPORTED}=")
        files = ["find", "/var/lib/containerd", "-name", "program", "-exec"]
        self.inside(*files, "truncate", "--size=0", "{}", "+")
        self.boot(system)
        assert self.inside(*files, "cat", "{}", "+") == "pause"

    def test_only_a_boot_deletes_the_leases_of_imports_and_pulls(self):
        system = self.system({PAUSE: "pause"})
        self.ctr("leases", "create", "--id", "pull")
        self.prepare(system)
        assert self.ctr("leases", "list", "--quiet") == ["pull"]
        self.boot(system)
        assert self.ctr("leases", "list", "--quiet") == []

    def test_a_damaged_archive_fails_the_import(self):
        system = self.system({PAUSE: "pause"})
        next(system.glob("usr/share/corbel/images/*.tar")).write_text("no archive")
        with pytest.raises(RuntimeError, match="ctr: "):
            self.prepare(system)


class Containerd2ImportTests(ImportTests):
    """The containerd of a Kubernetes image, with the older ctr of the OS."""

    def search_path(self) -> str:
        return f"{programs.runtime()}:{super().search_path()}"


def write_archive(path: Path, images: dict[str, str]):
    """Writes an archive, and beside it the list of its images."""
    files, manifest, lines = {}, [], []
    for name, content in images.items():
        layer = tar_of({"program": content.encode()})
        digest = hashlib.sha256(layer).hexdigest()
        layers = {"type": "layers", "diff_ids": [f"sha256:{digest}"]}
        configuration = {"architecture": "amd64", "os": "linux", "rootfs": layers}
        files |= {f"{digest}.tar": layer, f"{digest}.json": json.dumps(configuration).encode()}
        manifest.append({"Config": f"{digest}.json", "RepoTags": [name], "Layers": [f"{digest}.tar"]})
        lines.append(f"{name} sha256:{hashlib.sha256(files[f'{digest}.json']).hexdigest()}\n")
    path.with_suffix(".images").write_text("".join(lines))
    path.write_bytes(tar_of(files | {"manifest.json": json.dumps(manifest).encode()}))


def tar_of(files: dict[str, bytes]) -> bytes:
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return result.getvalue()
