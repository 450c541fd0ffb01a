"""Finds out without booting a disk what would boot from it. The results of programs are reused for the same bytes."""

import hashlib
import json
import re
import subprocess
from dataclasses import dataclass

from corbel_dev.lab.disk import script_for_emulator
from corbel_dev.lab.shell import run

from .write_log import SECTOR, Replay

MIB = 1 << 20
# The partition table and its copy.
TABLE_SIZE = 34 * SECTOR
# The part of the boot partition that is in use.
BOOT_FILES_SIZE = 4 * MIB
# The byte of a FAT32 that is set while it is mounted.
DIRTY_FLAG = 0x41
LABEL_SIZE = 4096
UNFINISHED = b"Corbel: this installation is not finished\n"
# Enough for a system on trial to use up its tries, and for the previous one to start.
BOOTS = 4
# Runs the script on the disk; see `script_for_emulator`.
GRUB_ENTRY = """\
function LINUX {
    echo "booting $5"
    exit
}
set root=hd0,gpt1
set prefix=(hd0,gpt1)/corbel
source $prefix/grub.cfg
exit
"""


@dataclass(frozen=True, order=True)
class Outcome:
    # The slots that GRUB starts if no boot reaches the agent, such as "BBBA". Empty if the disk counts as empty.
    boots: str = ""
    # The state and the version in the label of each slot.
    slots: tuple[str, ...] = ()


class DiskCheck:
    def __init__(self, disk: Replay):
        self.disk = disk
        self._scratch = disk.path.with_name("check")
        self._scratch.mkdir(exist_ok=True)
        (self._scratch / "grub.cfg").write_text(GRUB_ENTRY)
        (self._scratch / "devices").write_text(f"(hd0) {disk.path}\n")
        self._tables: dict[bytes, dict] = {}
        self._boots: dict[bytes, str] = {}

    def has_mbr(self) -> bool:
        return self.disk.read(510, 2) == b"\x55\xaa"

    def outcome(self) -> Outcome:
        """Fails unless an installer would take the disk for empty, or every slot that may boot is complete."""
        if not self.has_mbr():
            assert self.disk.read(0, SECTOR).startswith(UNFINISHED) or not any(self.disk.read(0, 16 * MIB)), (
                "the disk has no MBR, and does not count as empty"
            )
            return Outcome()
        partitions = self.partitions()
        boots = self._boot_order(partitions["CORBEL_BOOT"])
        slots = {slot: self._state(partitions[f"CORBEL_{slot}"]) for slot in "AB"}
        for slot in boots:
            assert slots[slot].startswith("Complete"), f"GRUB starts {boots}, but the slots are {slots}"
        return Outcome(boots, tuple(slots.values()))

    def partitions(self) -> dict[str, range]:
        """Returns the bytes of each partition by its name. Both copies of the table have to be valid."""
        key = self.disk.read(0, TABLE_SIZE) + self.disk.read(self.disk.size - TABLE_SIZE, TABLE_SIZE)
        if key not in self._tables:
            listed = subprocess.run(["sfdisk", "--json", self.disk.path], capture_output=True, text=True)
            assert (listed.returncode, listed.stderr) == (0, "")
            self._tables[key] = {
                part.get("name"): range(part["start"] * SECTOR, (part["start"] + part["size"]) * SECTOR)
                for part in json.loads(listed.stdout)["partitiontable"]["partitions"]
            }
        return self._tables[key]

    def _boot_order(self, partition: range) -> str:
        files = self.disk.read(partition.start, BOOT_FILES_SIZE)
        key = hashlib.sha256(files).digest()
        if key not in self._boots:
            self._check_fat(files, len(partition))
            self.disk.write(partition.start, script_for_emulator(files))
            self._boots[key] = "".join(self._run_grub() for _ in range(BOOTS))
            # GRUB has counted the tries on the disk.
            self.disk.write(partition.start, files)
        return self._boots[key]

    def _check_fat(self, files: bytes, size: int):
        with open(self._scratch / "fat", "wb") as copy:
            copy.write(files[:DIRTY_FLAG] + b"\0" + files[DIRTY_FLAG + 1 :])
            copy.truncate(size)
        run("fsck.vfat", "-n", self._scratch / "fat")

    def _run_grub(self) -> str:
        options = ["-d", self._scratch, "-m", self._scratch / "devices", "-r", "host"]
        screen = run("grub-emu", *options, input="", timeout=60)
        started = re.search(r"booting corbel\.slot=([AB])", screen)
        assert started and "damaged" not in screen, screen
        return started[1]

    def _state(self, slot: range) -> str:
        """Returns the state and the version in the newer intact label. A complete slot has to have its digest."""
        labels = [self._label(slot.stop - copy * LABEL_SIZE) for copy in [1, 2]]
        label = max(filter(None, labels), key=lambda label: int(label["generation"]), default={"state": "Empty"})
        if label["state"] == "Complete":
            assert self._digest(slot.start, label["bytes"]) == label["digest"], f"the slot does not match {label}"
        return f"{label['state']} {label.get('version', '')}".strip()

    def _label(self, offset: int) -> dict | None:
        header, _, rest = self.disk.read(offset, LABEL_SIZE).partition(b"\n")
        body = rest.partition(b"\n")[0]
        return json.loads(body) if header == f"corbel-slot 1 {hashlib.sha256(body).hexdigest()}".encode() else None

    def _digest(self, offset: int, size: int) -> str:
        if (offset, size) not in self.disk.computed:
            self.disk.computed[offset, size] = f"sha256:{hashlib.sha256(self.disk.read(offset, size)).hexdigest()}"
        return self.disk.computed[offset, size]
