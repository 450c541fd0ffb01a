"""How a machine becomes a host."""

import json

import pytest

from corbel_dev.lab.cache import sha256
from corbel_dev.lab.shell import run

from . import histories
from .images import FIRST, INSTALLER
from .machine import create_disk
from .testbed import DEAD_TIME_SERVER, DISK_SIZE, HUB_ADDRESS, MIB


@pytest.mark.parametrize("firmware", ["bios", "uefi"])
def test_from_nothing(site, firmware):
    site.once(histories.from_nothing, firmware)


def test_downloaded_installer(site):
    """The ISO of `corbel installer download` needs nothing else: a machine installs itself from it, and registers."""
    options = json.dumps({"install": {"system": {"size": site.slot_size // MIB}}})
    site.corbel(
        "image",
        "iso",
        "--os-image",
        site.images.file(INSTALLER),
        "--user-data",
        "-",
        "--push",
        "--out",
        site.directory / "installer-1.0.0.iso",
        input=options,
    )
    with site.host("downloaded", is_installed=False) as host:
        iso = host.machine.directory / "corbel.iso"
        site.corbel(
            "installer",
            "download",
            "--out",
            iso,
            "--hub-url",
            f"https://{HUB_ADDRESS}:{host.link.port}",
            "--user-data",
            "-",
            input=json.dumps({"corbel": {"site": {"ntpServers": [DEAD_TIME_SERVER]}}}),
        )
        host.machine.cds = [iso]
        host.machine.power_on()
        assert host.machine.wait_for_text(histories.INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        host.wait_until_registered()
        assert host.get()["spec"]["approved"]


def test_bundle(site):
    """A host commits a system from its installer's bundle, over a link that cannot carry it."""
    with site.host("bundle", is_installed=False) as host:
        host.machine.cds.insert(0, site.installer_with(FIRST))
        host.link.byte_limit = 1 << 20
        host.machine.power_on()
        assert host.machine.wait_for_text(histories.INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        host.wait_until_registered()
        host.machine.cds = []
        host.set_system(FIRST)
        host.expect("True")
        host.assert_committed("B", FIRST)
        assert not host.link.has_broken


def test_used_disk(site):
    """The data has no signature, like that of an encrypted disk."""
    with site.host("used-disk", is_installed=False) as host:
        machine, disk = host.machine, host.machine.disks[0]
        run("qemu-io", "-c", "write -P 7 5M 512", disk)
        before = sha256(disk)
        machine.cds.insert(0, site.installer())
        machine.power_on()
        assert machine.wait_for_text(histories.INSTALLER_OUTCOME) == "NOTHING WAS INSTALLED"
        machine.wait_for_text("There is data on /dev/vda")
        machine.power_off()
        assert sha256(disk) == before


def test_cloned_disk(site):
    """A clone of the qcow2 file from `corbel image disk` registers, and uses all of its larger disk.

    The clones of the other tests have a BIOS."""
    with site.host("clone", disk_size=2 * DISK_SIZE) as host:
        host.machine.has_uefi = True
        host.start()
        assert host.get()["spec"]["approved"]
        assert int(host.machine.run("df --block-size=1 --output=size /var/lib/corbel").split()[-1]) > DISK_SIZE
        assert host.machine.warnings() == []


def test_copied_disk(site):
    """A machine that also contains a copy of its disk does not start its system."""
    with site.host("copied-disk") as host:
        machine = host.machine
        machine.disks.append(create_disk(machine.directory / "copy.qcow2", DISK_SIZE, site.disk()))
        machine.power_on()
        machine.wait("both disks are named", lambda: machine.output().count(", last used on ") == 2)
        assert machine.agent_starts() == ""
