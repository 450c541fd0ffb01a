"""How a machine tells a copy of its disk from a second path to it."""

import os
import subprocess

import pytest

from corbel_dev.lab.shell import PROJECT

SCRIPT = PROJECT / "Sources/Host/ImageBuilder/Assets/init.sh"
# What the script has found out by then: two partitions with the same ID.
BEFORE = """
set -eu
disk=/sys/class/block/sda
data_device=/dev/sda4
partition() { echo /dev/sda4 /dev/sdb4; }
warn() { echo "$*"; }
"""


@pytest.mark.parametrize(
    "names, is_mirror, is_copy",
    [
        (["naa.5000c50015ea71ac", "naa.5000c50015ea71ac"], False, False),
        (["naa.5000c50015ea71ac", "naa.5000c50015ea71ad"], False, True),
        (["naa.5000c50015ea71ac", "naa.5000c50015ea71ad"], True, False),
        # Cheap disks may share a serial number, and virtual ones may have none.
        (["t10.ATA DISK 0001", "t10.ATA DISK 0001"], False, True),
        ([None, None], False, True),
    ],
)
def test_second_path(tmp_path, names, is_mirror, is_copy):
    for disk, name in zip(["sda", "sdb"], names):
        (tmp_path / disk / f"{disk}4").mkdir(parents=True)
        (tmp_path / f"{disk}4").symlink_to(f"{disk}/{disk}4")
        if name:
            (tmp_path / disk / "device").mkdir()
            (tmp_path / disk / "device/wwid").write_text(name + "\n")
    if is_mirror:
        (tmp_path / "sda/md").mkdir()
    for name, script in {"blkid": "printf '/dev/sda4\\n/dev/sdb4\\n'", "dumpe2fs": "", "sleep": ""}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    text = SCRIPT.read_text()
    check = BEFORE + text[text.index("copies=$(") : text.index("# The disk of a virtual machine")]
    check = check.replace("/sys/class/block", str(tmp_path)).replace("/proc/sysrq-trigger", str(tmp_path / "restart"))
    run = subprocess.run(
        ["sh", "-c", check],
        check=True,
        stdout=subprocess.PIPE,
        text=True,
        env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"},
    )
    assert ("a disk and its copy" in run.stdout) == is_copy
    assert (tmp_path / "restart").exists() == is_copy
