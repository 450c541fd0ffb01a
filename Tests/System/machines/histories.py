"""Tests whose disk writes are recorded. They run once, for their own sake and for the tests of power cuts."""

from dataclasses import dataclass
from pathlib import Path

from corbel_dev.lab.shell import run

from .images import FIRST, INSTALLER, SECOND
from .testbed import Host, Site

# How the installer ends.
INSTALLER_OUTCOME = "CORBEL IS NOW INSTALLED|CORBEL IS ALREADY INSTALLED|NOTHING WAS INSTALLED|INSTALLATION HAS FAILED"


@dataclass(frozen=True)
class Recording:
    # The disk before the first write, as a raw file, and after the last one.
    first: Path
    last: Path
    log: Path
    # The site's user data, which the host needs at its first boot.
    user_data: Path


def from_nothing(site: Site, firmware: str) -> Recording:
    """Installs from two ISOs, and commits two systems. With UEFI, the installer is a USB stick."""
    with site.host(firmware, is_installed=False) as host:
        machine, recording = host.machine, _record(host)
        machine.has_uefi = firmware == "uefi"
        if machine.has_uefi:
            machine.stick = site.installer()
        else:
            machine.cds.insert(0, site.installer())
        machine.power_on()
        assert machine.wait_for_text(INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        assert "It has one processor core" in machine.output()
        # The installer is still there and starts the disk. After that, the disk has to start by itself.
        host.wait_until_registered()
        machine.stick, machine.cds = None, []

        machine.run("echo kept | tee /var/lib/note /opt/note /etc/note")
        for slot, title in [("B", FIRST), ("A", SECOND)]:
            site.corbel("host", "set-image", host.name, site.system(title), "--timeout", "20m")
            host.assert_committed(slot, title)
            assert machine.run("cat /var/lib/note /opt/note && test ! -e /etc/note") == 2 * "kept\n"
        # kubeadm requires these.
        assert machine.run("cd /proc/sys/net && cat ipv4/ip_forward bridge/bridge-nf-call-iptables") == 2 * "1\n"
        assert (machine.slots(), machine.warnings()) == ("ABA", [])
    return recording


def without_network(site: Site) -> Recording:
    """The agent of a new OS image that finds no network card rolls it back."""
    with site.host("no-network") as host:
        recording = _record(host)
        host.start()
        host.break_slot_b("echo 1 | tee /sys/class/net/e*/device/../remove")
        host.set_system(site.system(FIRST), validate_timeout="2m")
        host.expect("False", "NotHealthy: .*no interface that is up has the address")
        host.assert_committed("A", INSTALLER)
        assert host.machine.slots() == "ABA"
    return recording


def _record(host: Host) -> Recording:
    machine, directory = host.machine, host.machine.directory
    recording = Recording(directory / "first.raw", machine.disks[0], directory / "writes", host.user_data)
    run("qemu-img", "convert", "-O", "raw", recording.last, recording.first)
    recording.log.touch()
    machine.write_log = recording.log
    return recording
