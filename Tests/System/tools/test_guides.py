"""The guides that need only a hub. The scenario quickstart follows those that need a cluster."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from corbel_dev.lab import guides, programs
from corbel_dev.lab.shell import CORBEL


class GuideTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        serve = [CORBEL, "serve", "--data-dir", self.directory / "hub", "--listen", "127.0.0.1:0"]
        hub = self.enterContext(subprocess.Popen(serve, stderr=subprocess.PIPE, text=True))
        self.addCleanup(hub.kill)
        next(line for line in hub.stderr if "try: kubectl" in line)

    def run_command(self, words: list[str]) -> str:
        environment = {
            "HOME": str(self.directory),
            "KUBECONFIG": str(self.directory / "hub/admin.kubeconfig"),
            "PATH": f"{CORBEL.parent}:{programs.kubernetes()}:{os.defpath}",
        }
        done = subprocess.run(
            words,
            cwd=self.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=300,
        )
        assert done.returncode == 0, done.stdout
        return done.stdout

    def test_a_reader_can_follow_one_guide_after_another(self):
        for guide in ["add-a-tenant", "grant-access", "share-packs-and-profiles"]:
            with self.subTest(guide):
                guides.follow(guide, self.directory, self.run_command)
