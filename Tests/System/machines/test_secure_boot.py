"""Secure Boot, dm-verity and encrypted data. Boots take minutes, so one machine goes through nearly everything."""

from pathlib import Path

from corbel_dev.lab.shell import run

from . import histories
from .images import FIRST, SIGNED_FIRST, SIGNED_SECOND
from .machine import create_disk
from .testbed import DISK_SIZE, MIB

SLOT_A = 273 * MIB
SECRET = "a-secret-of-this-host"
LOCKED = "the TPM does not release the key"


def test_signed_host(site):
    with site.host("signed", is_installed=False) as host:
        machine = host.machine
        machine.has_secure_boot = True
        machine.stick = site.signed_installer()
        machine.power_on()
        assert machine.wait_for_text(histories.INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        host.wait_until_registered()
        machine.stick, machine.cds = None, []
        machine.run(f"echo {SECRET} > /var/lib/note && sync")
        assert machine.run("cat /sys/class/tpm/tpm0/pcr-sha256/15").strip("0\n"), "the TPM is not locked"
        machine.run(f"cmp -n {site.slot_size} /dev/zero /dev/disk/by-partlabel/CORBEL_B")

        host.set_system(site.system(FIRST))
        host.expect("False", "BootFailed|not signed with this host's key")
        host.set_system(site.system(SIGNED_SECOND))
        host.expect("True")
        host.assert_committed("B", SIGNED_SECOND)
        assert machine.run("cat /var/lib/note") == f"{SECRET}\n"
        assert machine.warnings() == []

        # With its last counted try, the changed slot takes one boot rather than eight.
        machine.run("systemctl stop corbel-agent")
        machine.run("sed -i 's/^b_tries=./b_tries=2/' /boot/efi/corbel/boot-?.env && sync")
        machine.power_off()
        disk, before = machine.disks[0], len(machine.slots())
        change_unused_file(disk, SLOT_A + site.slot_size, site.images.file(SIGNED_SECOND))
        machine.power_on()
        machine.wait("the other slot runs", lambda: machine.agent_starts().endswith("BA"))
        assert machine.slots()[before:] == "BA" and "slot B is damaged or was changed" in machine.output()
        assert machine.run("cat /var/lib/note") == f"{SECRET}\n"

    assert SECRET.encode() not in disk.read_bytes()
    with site.machine("thief") as thief:
        thief.has_secure_boot = True
        thief.disks = [create_disk(thief.directory / "copy.qcow2", DISK_SIZE, disk)]
        # GRUB then goes straight to slot A.
        run("qemu-io", "-c", f"write -P 0 {SLOT_A + site.slot_size} 512", thief.disks[0])
        thief.power_on()
        assert thief.wait_for_text(f"{LOCKED}|shell is ready") == LOCKED


def test_changed_initrd(site):
    """The firmware refuses a GRUB without a signature, and the signed one a changed initrd. The other slot
    then starts with its arguments, and refuses its changed root."""
    with site.machine("changed-initrd") as machine:
        machine.has_secure_boot = True
        machine.cds = [site.installer()]
        machine.disks = [create_disk(machine.directory / "disk.qcow2", DISK_SIZE, site.signed_disk())]
        tree, slot = machine.directory / "tree", machine.directory / "slot.img"
        run("unsquashfs", "-dest", tree, site.images.file(SIGNED_FIRST), "boot")
        with open(tree / "boot/initrd.img", "ab") as initrd:
            initrd.write(bytes(4))
        run("mksquashfs", tree, slot)
        run("qemu-io", "-c", f"write -s {slot} {SLOT_A} {slot.stat().st_size}", machine.disks[0])
        image, slot_b = site.images.file(SIGNED_FIRST), SLOT_A + site.slot_size
        run("qemu-io", "-c", f"write -s {image} {slot_b} {image.stat().st_size}", machine.disks[0])
        change_unused_file(machine.disks[0], slot_b, image)
        machine.power_on()
        machine.wait_for_text("(?s)Access Denied.*bad signature.*slot A cannot be loaded.*slot B is damaged")


def change_unused_file(disk: Path, slot: int, image: Path):
    """Changes a byte of a file that no boot reads. It is random, and so not compressed."""
    tree = disk.with_name("unpacked")
    run("unsquashfs", "-dest", tree, image, "usr/lib/corbel-tests/own-bytes")
    start = (tree / "usr/lib/corbel-tests/own-bytes").read_bytes()[MIB : MIB + 32]
    run("qemu-io", "-c", f"write -P {start[0] ^ 1} {slot + image.read_bytes().index(start)} 1", disk)
