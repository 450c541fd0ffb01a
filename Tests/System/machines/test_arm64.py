"""An ARM64 disk from `corbel image disk` boots with UEFI, and falls back from a slot that panics.

There is no agent for ARM64 here. The system is Debian's kernel with BusyBox, and the test starts the trial."""

import hashlib
import json
import shutil
from pathlib import Path

from corbel_dev.lab.cache import CACHE, cached
from corbel_dev.lab.programs import unpack_debian
from corbel_dev.lab.shell import CORBEL, run

from .machine import Machine, create_disk

INIT = """\
#!/busybox sh
/busybox mkdir /proc
/busybox mount -t proc proc /proc
echo "running on $(/busybox uname -m) with $(/busybox grep -o 'corbel.slot=.' /proc/cmdline)"
exec /busybox sleep 600
"""
ARGUMENTS = "console=ttyAMA0 quiet panic=-1 mitigations=off cryptomgr.notests nosoftlockup"
# As the agent writes them, but with one try.
TRIAL = "sequence=3 committed=A first=B a=successful a_tries=0 b= b_tries=1 check=3/A/B/successful/".split()


class ARMMachine(Machine):
    def _command(self) -> list[str]:
        return (
            """
            setpriv --pdeathsig KILL qemu-system-aarch64 -machine virt -accel tcg -cpu cortex-a72 -m 512 -nodefaults
            -display none -serial stdio -no-reboot -bios /usr/share/qemu-efi-aarch64/QEMU_EFI.fd
            -boot menu=on,splash-time=0 -device virtio-rng-pci
        """.split()
            + self._disks()
        )


def test_arm64_falls_back(tmp_path):
    debian = cached(CACHE / "programs/arm64", download)
    good, bad = systems(debian, tmp_path)
    disk = tmp_path / "disk.raw"
    # GRUB for ARM64 is not installed, which would add an architecture to this machine's packages.
    run(
        "unshare",
        "--mount",
        "sh",
        "-ec",
        'mount --bind "$0" /usr/lib/grub; exec "$@"',
        debian / "grub",
        CORBEL,
        "image",
        "disk",
        "--os-image",
        good,
        "--user-data",
        "-",
        "--size",
        2,
        "--out",
        disk,
        input="install: {system: {size: 64}}",
    )
    start_trial(disk, bad)

    machine = ARMMachine(tmp_path / "arm64")
    machine.disks = [create_disk(tmp_path / "disk.qcow2", 2 << 30, base=disk)]
    machine.power_on()
    try:
        machine.wait_for_text("running on aarch64 with corbel.slot=A")
    finally:
        machine.power_off()
        print(machine.diagnose())
    assert machine.slots() == "BA"
    assert "Kernel panic" in machine.output()


def download(directory: Path):
    root = directory / "root"
    packages = ["busybox-static", "grub-efi-arm64-bin", "linux-image-cloud-arm64"]
    unpack_debian("bookworm", packages, root, dependencies=True, architecture="arm64")
    next(root.glob("boot/vmlinuz-*")).rename(directory / "vmlinuz")
    (root / "bin/busybox").rename(directory / "busybox")
    (root / "usr/lib/grub").rename(directory / "grub")
    shutil.rmtree(root)


def systems(debian: Path, directory: Path) -> tuple[Path, Path]:
    """Returns an OS image, and a file system whose kernel finds nothing to run. Neither is compressed, since GRUB
    unpacks slowly in an emulator."""
    boot, good, bad = directory / "tree/boot", directory / "good.img", directory / "bad.img"
    boot.mkdir(parents=True)
    shutil.copy(debian / "vmlinuz", boot)
    (boot / "kernel.env").write_text(environment([f"kernel_arguments={ARGUMENTS}"]))
    run("mksquashfs", boot.parent, bad, "-noD", "-no-fragments")
    shutil.copy(debian / "busybox", directory)
    run("install", "/dev/stdin", directory / "init", input=INIT)
    run("cpio", "--create", "--format=newc", "--file", boot / "initrd.img", input="busybox\ninit\n", cwd=directory)
    run("mksquashfs", boot.parent, good, "-noD", "-no-fragments")
    seal(good)
    return good, bad


def seal(image: Path):
    """Appends an unsigned trailer, as in docs/decisions/image-files.md."""
    content, size = image.read_bytes(), 1 << 16
    chunks = (content[start : start + size] for start in range(0, len(content), size))
    index = b"".join(len(chunk).to_bytes(4, "big") + hashlib.sha256(chunk).digest()[:16] for chunk in chunks)
    index += bytes(-(len(content) + len(index) + 1024) % 4096)
    header = {
        "kind": "system",
        "name": "tiny",
        "version": "1.0.0",
        "architecture": "arm64",
        "fileSystemBytes": len(content),
        "fileSystemDigest": f"sha256:{hashlib.sha256(content).hexdigest()}",
        "indexDigest": f"sha256:{hashlib.sha256(index).hexdigest()}",
    }
    image.write_bytes(content + index + json.dumps(header).encode().ljust(944) + bytes(64) + b"corbel-image-v1\n")


def start_trial(disk: Path, system: Path):
    partitions = json.loads(run("sfdisk", "--json", disk))["partitiontable"]["partitions"]
    with open(disk, "r+b") as file:
        file.seek(512 * next(each["start"] for each in partitions if each.get("name") == "CORBEL_B"))
        file.write(system.read_bytes())
    run("mcopy", "-o", "-i", f"{disk}@@1M", "-", "::/corbel/boot-0.env", input=environment(TRIAL))


def environment(lines: list[str]) -> str:
    return "\n".join(["# GRUB Environment Block", *lines, ""]).ljust(4096, "#")
