"""The disk of a host. Its partitions are separate files, because not every kernel reads GPT and FAT."""

import os
import re
import shutil
from pathlib import Path

from .shell import CORBEL, PROJECT, LabError, run
from .systems import System, write_plain_root

MIB = 1 << 20
SLOT_SIZE = 1024 * MIB
DATA_SIZE = 10240 * MIB
BOOT_VARIABLES = ["boot-0.env", "boot-1.env"]
# See `script_for_emulator`.
GRUB_ENTRY = """\
function LINUX {
    echo "booting $5"
    exit
}
source $prefix/corbel.cfg
"""


def script_for_emulator(data: bytes) -> bytes:
    """Has grub.cfg, or a partition with it, call the function `LINUX` instead of loading a kernel.

    From GRUB 2.12 on, grub-emu has a `linux` of its own, for kexec, and a function cannot replace a command."""
    return data.replace(b'linux "(', b'LINUX "(')


class Disk:
    def __init__(self, directory: Path):
        self.directory = directory
        self.data = directory / "data.ext4"
        self._variables = directory / "boot/corbel"
        self._grub = directory / "grub"

    def create(self, system: System, files: dict[str, str], data_size: int = DATA_SIZE):
        """Puts `system` into slot A, and `files`, by their paths, into the data partition."""
        for name in ["root", "slots", "boot/corbel", "grub"]:
            (self.directory / name).mkdir(parents=True)
        run(
            CORBEL,
            "image",
            "disk-parts",
            self._variables,
            system.version,
            f"sha256:{system.digest}",
            system.image.stat().st_size,
        )
        self._create_slots(system)
        self._create_data(files, data_size)
        self._create_boot_loader()

    def choose_slot(self) -> str:
        """Runs GRUB with Corbel's script, which uses up a try of the slot that it returns, "A" or "B"."""
        self._mtools("mcopy", "-o", *[self._variables / name for name in BOOT_VARIABLES], "::/corbel")
        screen = run("grub-emu", "-d", "/corbel", "-m", self._grub / "devices", "-r", "hd0,gpt1", input="")
        self._mtools("mcopy", "-n", *[f"::/corbel/{name}" for name in BOOT_VARIABLES], self._variables)
        chosen = re.search(r"booting corbel\.slot=([AB])", screen)
        if not chosen:
            raise LabError(f"GRUB started no slot of {self.directory.name}:\n{screen}")
        return chosen[1]

    def is_mounted(self) -> bool:
        return bool(run("losetup", "--associated", self.data).strip())

    def remove(self):
        self.data.unlink(missing_ok=True)
        for name in ["root", "slots", "grub"]:
            shutil.rmtree(self.directory / name, ignore_errors=True)

    def _create_slots(self, system: System):
        first, second = self.directory / "slots/A", self.directory / "slots/B"
        shutil.copyfile(system.image, first)
        second.touch()
        for slot in [first, second]:
            os.truncate(slot, SLOT_SIZE)
        labels = (self._variables / "labels").read_bytes()
        with open(first, "r+b") as slot:
            slot.seek(-len(labels), os.SEEK_END)
            slot.write(labels)

    def _create_data(self, files: dict[str, str], size: int = DATA_SIZE):
        tree = self.directory / "data"
        for name, text in files.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text)
        self.data.touch(mode=0o600)
        run("mke2fs", "-q", "-t", "ext4", "-E", "lazy_journal_init", "-d", tree, self.data, f"{size // MIB}M")
        shutil.rmtree(tree)

    def _create_boot_loader(self):
        disk = self._grub / "disk"
        (self._grub / "devices").write_text(f"(hd0) {disk}\n")
        disk.write_bytes(bytes(5 * MIB))
        run("sfdisk", disk, input="label: gpt\n" + 3 * "size=1M\n")
        self._mtools("mformat", "-T", "2048", "::")
        self._mtools("mmd", "::/corbel")
        script = (PROJECT / "Sources/Host/ImageBuilder/Assets/grub.cfg").read_bytes()
        self._mtools("mcopy", "-", "::/corbel/corbel.cfg", input=script_for_emulator(script).decode())
        self._mtools("mcopy", "-", "::/corbel/grub.cfg", input=GRUB_ENTRY)

    def _mtools(self, program: str, *words, **options):
        environment = os.environ | {"MTOOLS_SKIP_CHECK": "1"}
        run(program, "-i", f"{self._grub / 'disk'}@@1M", *words, env=environment, **options)


class PlainDisk(Disk):
    """One writable file system with an ordinary Debian, for agent mode."""

    def install(self, files: dict[str, str], recipe: str, size: int):
        (self.directory / "root").mkdir(parents=True)
        write_plain_root(self.directory / "data", files, recipe)
        self._create_data({}, size)

    def choose_slot(self) -> str:
        return "-"
