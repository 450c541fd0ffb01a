"""What `corbel image build` reads and refuses, and the cache of the root trees. Needs root, skopeo and umoci."""

import tempfile
import unittest
from pathlib import Path

import pytest

from corbel_dev.lab import roots
from corbel_dev.lab.shell import CORBEL, LabError, run

# An image whose second layer deletes one of the two programs of the first, in all forms that --from takes.
SOURCES = """
umoci init --layout layout
umoci new --image layout:1
for name in sed grep; do install -D /dev/null tree/usr/bin/$name; done
umoci insert --image layout:1 tree /
umoci insert --image layout:1 --whiteout /usr/bin/sed
rm tree/usr/bin/sed
skopeo copy oci:layout oci-archive:oci.tar
skopeo copy oci:layout docker-archive:docker.tar
"""


class ImageTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def build(self, source: str, *options: str):
        run(
            CORBEL,
            "image",
            "build",
            "--from",
            source,
            "--name",
            "system",
            "--version",
            "1.0.0",
            "--agent",
            CORBEL,
            "--no-push",
            *options,
            cwd=self.directory,
        )

    def test_every_kind_of_source_is_unpacked_and_inspected(self):
        run("sh", "-ec", SOURCES, cwd=self.directory)
        before = sorted(self.directory.rglob("*"))
        for source in ["tree", "layout", "oci.tar", "docker.tar"]:
            with self.subTest(source):
                with pytest.raises(LabError, match="lacks .*timeout, sed, find, .*a kernel"):
                    self.build(source)
        with pytest.raises(LabError, match="is inside of"):
            self.build("tree", "--out", "tree/usr/system.img")
        assert sorted(self.directory.rglob("*")) == before

    def test_the_cache_keeps_only_complete_roots(self):
        cache, runs, works = (self.directory / name for name in ["cache", "runs", "works"])
        command = ["sh", "-c", f'mkdir "$1" && echo run >> {runs} && test -e {works}', "sh"]
        with pytest.raises(LabError):
            roots.cached_root(cache, command)
        works.touch()
        root = roots.cached_root(cache, command)
        assert (roots.cached_root(cache, command), runs.read_text()) == (root, 2 * "run\n")
        assert roots.cached_root(cache, ["mkdir"]) != root

    def test_the_recipes_of_debian_can_be_installed_without_a_container_engine(self):
        for recipe, suite, has_containerd in [
            ("debian-12", "bookworm", True),
            ("debian-13", "trixie", True),
            ("installer", "trixie", False),
        ]:
            command = roots.bootstrap_command(recipe)
            packages = next(word for word in command if word.startswith("--include=")).split(",")
            assert (command[-1], "containerd" in packages) == (suite, has_containerd)
            assert "linux-image-amd64" in packages
            assert "--components=main,non-free-firmware" in command
