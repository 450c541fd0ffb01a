"""Downloads of official releases, from a mirror on loopback."""

import hashlib
import io
import os
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock

import pytest

from corbel_dev.lab import programs
from corbel_dev.lab.shell import LabError

RELEASE = "/v1.34.3/bin/linux/amd64"
# The last download, so that a failure finds all other programs in place.
LAST = f"{RELEASE}/{programs.KUBERNETES_PROGRAMS[-1]}"
COREDNS = f"/v{programs.COREDNS}/coredns_{programs.COREDNS}_linux_amd64.tgz"
TIMEOUT = 60


class Mirror(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.files = {}
        self.requests = []
        # Of these paths, the mirror sends one half, calls the function, and closes the connection.
        self.interruptions = {}

    def publish(self, path: str, content: bytes, checksum_format: str = "{}"):
        self.files[path] = content
        self.files[f"{path}.sha256"] = checksum_format.format(hashlib.sha256(content).hexdigest()).encode()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        content = self.server.files.get(self.path)
        if content is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        interrupt = self.server.interruptions.pop(self.path, None)
        self.wfile.write(content[: len(content) // 2] if interrupt else content)
        if interrupt:
            interrupt()

    def log_message(self, *_):
        pass


def coredns_archive(content: bytes) -> bytes:
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        entry = tarfile.TarInfo("coredns")
        entry.size = len(content)
        tar.addfile(entry, io.BytesIO(content))
    return archive.getvalue()


class OfficialReleases(unittest.TestCase):
    def setUp(self):
        self.cache = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.mirror = self.enterContext(Mirror())
        threading.Thread(target=self.mirror.serve_forever, args=[0.01]).start()
        self.addCleanup(self.mirror.shutdown)
        self.enterContext(mock.patch.object(programs, "CACHE", self.cache))
        self.enterContext(
            mock.patch.dict(
                os.environ,
                CORBEL_KUBERNETES_MIRROR=self.mirror.url,
                CORBEL_COREDNS_MIRROR=self.mirror.url,
                no_proxy="*",
            )
        )
        for name in programs.KUBERNETES_PROGRAMS:
            self.mirror.publish(f"{RELEASE}/{name}", name.encode())
        # Unlike Kubernetes, CoreDNS publishes the output of sha256sum.
        self.mirror.publish(COREDNS, coredns_archive(b"coredns"), "{}  " + Path(COREDNS).name + "\n")

    def assert_has_programs(self, directory: Path, names: list[str]):
        assert {file.name: file.read_text() for file in directory.iterdir()} == {name: name for name in names}
        for name in names:
            assert os.access(directory / name, os.X_OK), name

    def assert_gets_kubernetes(self):
        self.assert_has_programs(programs.kubernetes("1.34.3"), programs.KUBERNETES_PROGRAMS)
        assert self.entries() == ["kubernetes-1.34.3"]

    def entries(self) -> list[str]:
        return [entry.name for entry in (self.cache / "programs").iterdir() if entry.is_dir()]

    def test_kubernetes(self):
        self.assert_gets_kubernetes()

    def test_coredns(self):
        self.assert_has_programs(programs.coredns(), ["coredns"])

    def test_official_server_is_the_default_without_micromamba(self):
        del os.environ["CORBEL_KUBERNETES_MIRROR"]
        os.environ["PATH"] = str(self.cache)
        with mock.patch.object(programs, "KUBERNETES_RELEASES", self.mirror.url):
            self.assert_gets_kubernetes()

    def test_concurrent_and_later_calls_download_once(self):
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(programs.kubernetes, 8 * ["1.34.3"]))
        self.assert_gets_kubernetes()
        assert len(self.mirror.requests) == 2 * len(programs.KUBERNETES_PROGRAMS)

    def test_wrong_checksum(self):
        for path, get in [(LAST, lambda: programs.kubernetes("1.34.3")), (COREDNS, programs.coredns)]:
            with self.subTest(path):
                self.mirror.files[path] = coredns_archive(b"something else")
                with pytest.raises(LabError, match=f"{path} has the SHA-256 checksum"):
                    get()
                assert self.entries() == []

    def test_missing_file(self):
        for path in [LAST, f"{LAST}.sha256"]:
            with self.subTest(path):
                del self.mirror.files[path]
                with pytest.raises(LabError, match=f"{path}: HTTP Error 404"):
                    programs.kubernetes("1.34.3")
                assert self.entries() == []

    def test_interrupted_download(self):
        self.mirror.interruptions[LAST] = lambda: None
        with pytest.raises(LabError, match=f"{LAST} was interrupted"):
            programs.kubernetes("1.34.3")
        assert self.entries() == []
        self.assert_gets_kubernetes()

    def test_killed_during_download(self):
        def kill():
            child.kill()
            child.wait()

        self.mirror.interruptions[LAST] = kill
        script = (
            "import pathlib, sys; from corbel_dev.lab import programs; "
            "programs.CACHE = pathlib.Path(sys.stdin.read()); programs.kubernetes('1.34.3')"
        )
        tools = Path(programs.__file__).parents[2]
        child = subprocess.Popen([sys.executable, "-c", script], cwd=tools, stdin=subprocess.PIPE)
        child.communicate(bytes(self.cache), timeout=TIMEOUT)
        assert child.returncode == -9
        assert "kubernetes-1.34.3" not in self.entries()
        self.assert_gets_kubernetes()
