"""A host returns to its good slot from a new OS image that fails, and its condition says why."""

import math
import shutil
import time

import pytest

from corbel_dev.lab.shell import run

from . import histories
from .images import FIRST, INSTALLER
from .testbed import HUB_ADDRESS

# The commands that cause each fault, the validation timeout, the slots that start, and the condition.
FAULTS = {
    "panic": ("echo c > /proc/sysrq-trigger", "10m", "ABBBA", "BootFailed: .*kept restarting"),
    # After this panic, the kernel spins with its interrupts off.
    "hang": (
        "echo 0 > /proc/sys/kernel/panic; echo c > /proc/sysrq-trigger",
        "10m",
        "ABBBA",
        "BootFailed: .*the hardware watchdog restarted it",
    ),
    "broken-agent": (
        "mount --bind /bin/false /usr/bin/corbel-agent",
        "1m",
        "ABBBA",
        "BootFailed: .*its agent did not run",
    ),
    # TCP by its number, since there is no /etc/protocols. networkd removes other rules than the kernel's.
    "no-hub": (
        f"ip rule add to {HUB_ADDRESS} ipproto 6 protocol kernel prohibit",
        "2m",
        "ABA",
        "HubUnreachable: .*the previous OS image reached the hub before and after",
    ),
}
# Longer than the time in which the previous OS image has to reach the hub for the new one to be blamed.
OUTAGE_SECONDS = 120


def test_no_network(site):
    site.once(histories.without_network)


@pytest.mark.parametrize("fault", FAULTS)
def test_fault(site, fault):
    commands, timeout, slots, condition = FAULTS[fault]
    with site.host(fault) as host:
        host.machine.has_watchdog = fault == "hang"
        host.start()
        host.break_slot_b(commands)
        host.set_system(site.system(FIRST), timeout)
        host.expect("False", condition)
        host.assert_committed("A", INSTALLER)
        assert host.machine.slots() == slots


def test_unbootable(site):
    """GRUB gives up at once on a system without a kernel. A kernel that finds no root panics, and has three tries."""
    with site.host("unbootable") as host:
        host.start()
        host.accept_unsigned_images()
        for name, file, slots in [("no-kernel", "other", "ABA"), ("no-root", "vmlinuz", "ABABBBA")]:
            tree = host.machine.directory / name
            (tree / "boot").mkdir(parents=True)
            shutil.copyfile(site.images.kernel, tree / "boot" / file)
            run("mksquashfs", tree, tree.with_suffix(".img"))
            host.set_system(site.publish(tree.with_suffix(".img")))
            host.expect("False", "BootFailed: .*the OS image did not boot")
            assert host.machine.slots() == slots
        host.assert_committed("A", INSTALLER)


def test_hub_outage(site):
    """A host that has no neighbour to ask returns to its good slot, and starts again when the hub is back."""
    with site.host("hub-outage") as host:
        machine = host.machine
        host.start()
        host.set_system(site.system(FIRST), validate_timeout="3m")
        machine.wait("the new OS image starts", lambda: machine.slots() == "AB")
        host.link.byte_limit = 0
        machine.wait("the previous OS image is back", lambda: machine.agent_starts().endswith("BA"))
        time.sleep(OUTAGE_SECONDS)
        host.link.byte_limit = math.inf
        host.expect("True")
        host.assert_committed("B", FIRST)
        assert machine.slots() == "ABAB"
