"""One USB stick sets up any number of machines, and never touches a disk that contains anything."""

import json
import subprocess
from pathlib import Path

import pytest

from machine import Machine, eventually

PROGRAM = Path(__file__).parents[2] / "packaging/make-host-disk"

SECONDS = 300


@pytest.fixture
def machine(site, request, tmp_path):
    """A machine that starts from an installer, and has one more disk, which is empty."""
    machine = Machine(site.disk(request.node.name, {}, "--installer"))
    disk = tmp_path / "disk"
    with open(disk, "wb") as file:
        file.truncate(4 << 30)
    machine.other_disks = [disk]
    yield machine
    machine.cut_power()


@pytest.mark.parametrize("options, identity, mistake", [
    (["--installer"], {"name": "host-1", "address": "192.0.2.11"}, "remove name"),
    ([], {"name": "host-1"}, "address is missing"),
])
def test_identity(tmp_path, options, identity, mistake):
    """Only the disk of a single host has a name and an address."""
    (tmp_path / "agent.json").write_text(json.dumps(identity))
    (tmp_path / "file").write_text("content")
    made = subprocess.run(
        [PROGRAM, "disk", *options, "--image", "file", "--version", "1.0.0", "--configuration", "agent.json", "--ca-file",
         "file"], cwd=tmp_path, capture_output=True, text=True)
    assert made.returncode == 1 and mistake in made.stderr


def test_empty_disk(site, machine):
    machine.power_on()
    eventually("the system is installed", SECONDS, lambda: "CORBEL IS NOW INSTALLED" in machine.output())
    machine.cut_power()
    # Without the installer.
    machine.disk, machine.other_disks = machine.other_disks[0], []
    machine.power_on()
    name = f"host-{Machine.SERIAL_NUMBER.lower()}"
    eventually(f"{name} has registered", SECONDS, lambda: site.get("edgehosts", name))


def test_disk_with_data(machine):
    disk = machine.other_disks[0]
    with open(disk, "r+b") as file:
        file.seek(5 << 20)
        file.write(b"accounts")
    before = disk.stat().st_mtime_ns
    machine.power_on()
    eventually("the installer refuses", SECONDS, lambda: "There is no empty disk" in machine.output())
    assert disk.stat().st_mtime_ns == before
