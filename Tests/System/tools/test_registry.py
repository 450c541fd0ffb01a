"""The hub's registry with Debian's containerd, and on a disk that fills up. Needs root."""

import hashlib
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from corbel_dev.lab.shell import CORBEL

from . import test_import_images as importing

# Runs a program in a mount namespace in which the directory $0 is a file system of 32 MiB.
ON_SMALL_DISK = 'mount -n -t tmpfs -o size=32m tmpfs "$0"; exec "$@"'


class RegistryTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        data = self.directory / "data"
        hub = self.start(
            "unshare",
            "--mount",
            "sh",
            "-ec",
            ON_SMALL_DISK,
            self.directory,
            CORBEL,
            "serve",
            "--data-dir",
            data,
            "--listen",
            "127.0.0.1:0",
        )
        self.address = next(found[1] for line in hub.stderr if (found := re.match(r"serving on https://(\S+)", line)))
        self.data = Path(f"/proc/{hub.pid}/root{data}")
        self.ca = self.directory / "ca.pem"
        self.ca.write_bytes((self.data / "pki/ca.pem").read_bytes())
        self.user = "any:" + output("nsenter", f"--target={hub.pid}", "--mount", CORBEL, "token", "--data-dir", data)

    def start(self, *words, **options) -> subprocess.Popen:
        process = self.enterContext(
            subprocess.Popen(
                list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **options
            )
        )
        self.addCleanup(process.kill)
        return process

    def status(self, path: str, *options) -> str:
        return output(
            "curl",
            "-s",
            "--cacert",
            self.ca,
            "--user",
            self.user,
            "--output",
            "/dev/null",
            "--write-out",
            "%{http_code}",
            *options,
            f"https://{self.address}/v2/default/app/{path}",
        )

    def test_containerd_pushes_and_pulls(self):
        root = importing.debian_containerd()
        environment = os.environ | {"PATH": f"{root}/usr/bin:{os.environ['PATH']}", "CONTAINERD_SNAPSHOTTER": "native"}
        containerd = self.start("unshare", "--mount", "sh", "-ec", importing.CONTAINERD, env=environment)
        assert containerd.stdout.readline() == "ready\n"

        def inside(*words) -> str:
            return output("nsenter", f"--target={containerd.pid}", "--mount", *words, env=environment)

        inside("timeout", "60", "sh", "-c", "until ctr version; do sleep 0.1; done")
        name = f"{self.address}/default/app:1"
        importing.write_archive(self.directory / "image.tar", {name: "x" * (3 << 20)})
        # Without this file, containerd uses plain HTTP for a loopback address.
        hosts = self.directory / "hosts/_default/hosts.toml"
        hosts.parent.mkdir(parents=True)
        hosts.write_text(f'[host."https://{self.address}"]\nca = "{self.ca}"\n')
        access = ["--user", self.user, "--hosts-dir", hosts.parents[1], name]
        inside("ctr", "images", "import", self.directory / "image.tar")
        inside("ctr", "images", "push", *access)
        inside("ctr", "--namespace", "other", "images", "pull", *access)
        pulled = inside("ctr", "--namespace", "other", "content", "list", "--quiet").split()
        assert len(pulled) == 3, "a manifest, a configuration and a layer"
        assert set(pulled) <= set(inside("ctr", "content", "list", "--quiet").split())

    def test_full_disk_leaves_no_blob(self):
        for size, pushed, pulled in [(40 << 20, "413", "404"), (4 << 20, "201", "200")]:
            blob = self.directory / "blob"
            blob.write_bytes(os.urandom(size))
            digest = "sha256:" + hashlib.sha256(blob.read_bytes()).hexdigest()
            upload = ["--http1.1", "-H", "Expect:", "--data-binary", f"@{blob}"]
            assert self.status(f"blobs/uploads/?digest={digest}", *upload) == pushed
            assert self.status(f"blobs/{digest}") == pulled
        assert [file.name for file in (self.data / "registry/blobs/default").iterdir()] == [digest[7:]]


def output(*words, **options) -> str:
    result = subprocess.run(list(map(str, words)), capture_output=True, text=True, **options)
    if result.returncode:
        raise RuntimeError(result.stderr)
    return result.stdout.strip()
