"""A lab leaves nothing on the machine, however it ends. Needs root."""

import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import pytest

from corbel_dev.lab import cgroups, network
from corbel_dev.lab.isolation import INTERRUPTED, isolated
from corbel_dev.lab.lab import claim_directory, wait_until
from corbel_dev.lab.shell import LabError, run

# Mounts a disk, adds a bridge, and starts a program in the lab's control groups that would outlive its parent.
LAB = """
import subprocess, sys, signal
from corbel_dev.lab import network
from corbel_dev.lab.isolation import isolated
from corbel_dev.lab.shell import run

def body(groups):
    disk = sys.argv[1] + "/disk"
    run("mke2fs", "-q", disk, "4M")
    run("mount", "-o", "loop", disk, "/mnt")
    network.create_bridge()
    program = subprocess.Popen(["tail", "-f", disk], start_new_session=True, stdout=subprocess.DEVNULL)
    for group in groups:
        (group / "cgroup.procs").write_text(str(program.pid))
    print("ready", flush=True)
    signal.pause()

sys.exit(isolated(body))
"""


class IsolationTests(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.lab = self.enterContext(
            subprocess.Popen([sys.executable, "-c", LAB, self.directory], stdout=subprocess.PIPE)
        )
        self.addCleanup(self.lab.kill)
        assert self.lab.stdout.readline() == b"ready\n"

    def groups(self) -> list[Path]:
        return [group for parent in cgroups.parents() for group in parent.glob(f"corbel-lab-{self.lab.pid}")]

    def leftovers(self) -> list[str]:
        lines = run("ps", "-eww", "-o", "args").splitlines() + run("losetup").splitlines()
        return [line for line in lines if self.directory in line]

    def assert_nothing_runs(self):
        holds, leftovers = wait_until(lambda: (not (found := self.leftovers()), found), 60)
        assert holds, leftovers

    def test_no_program_can_get_the_right_to_set_the_clock(self):
        def body(groups) -> int:
            capabilities = subprocess.check_output(["setpriv", "--dump"], text=True).partition("bounding set:")[2]
            return 0 if "sys_admin" in capabilities and "sys_time" not in capabilities else 1

        assert isolated(body) == 0

    def test_the_machine_sees_neither_mounts_nor_network_devices(self):
        assert self.leftovers() and self.groups()
        assert self.directory not in run("findmnt") + Path("/proc/mounts").read_text()
        assert network.HUB_ADDRESS + "/" not in run("ip", "address", "show", "type", "bridge")
        self.lab.terminate()
        self.lab.wait()

    def test_an_interrupt_removes_everything(self):
        self.lab.send_signal(signal.SIGINT)
        assert self.lab.wait() == INTERRUPTED
        assert self.groups() == []
        self.assert_nothing_runs()

    def test_after_a_kill_nothing_runs_and_the_next_lab_removes_the_control_groups(self):
        assert isolated(lambda groups: 0) == 0
        assert self.groups(), "the groups of a running lab stay"
        self.lab.kill()
        self.assert_nothing_runs()
        assert isolated(lambda groups: 0) == 0
        assert self.groups() == []


class DirectoryTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_a_foreign_directory_is_not_emptied(self):
        (self.directory / "thesis.tex").touch()
        with pytest.raises(LabError, match="the lab did not create it"), claim_directory(self.directory):
            pass
        assert (self.directory / "thesis.tex").exists()

    def test_a_directory_is_emptied_only_after_its_lab_has_ended(self):
        with claim_directory(self.directory):
            (self.directory / "hub.log").touch()
            with pytest.raises(LabError, match="another lab is running"), claim_directory(self.directory):
                pass
            assert (self.directory / "hub.log").exists()
        with claim_directory(self.directory):
            assert not (self.directory / "hub.log").exists()
