"""The site of examples/, with Cilium, MetalLB and a CSI driver, goes through upgrades in an air gap. No request fails.

It needs the projects' registries, or their images and charts: make e2e SCENARIO=reference-site CONTENT=DIR"""

import time
from pathlib import Path

from corbel_dev.lab import releases, systems
from corbel_dev.lab.api import name
from corbel_dev.lab.host import Host
from corbel_dev.lab.traffic import fetch

from .. import checks, etcd
from ..reference import bundle, clients, volumes
from ..reference.site import DATA, Site
from ..scenario import BROKEN_SYSTEM, NEXT_SYSTEM, Scenario

REAL_PERIODS = True
ON_REQUEST = True
EMPTY_HUB = True
LAST_SYSTEM = {"version": "1.3.0"}
SYSTEMS = [NEXT_SYSTEM, BROKEN_SYSTEM, LAST_SYSTEM]
blocker = releases.blocker


def prepare(directory: Path):
    bundle.create(directory, SYSTEMS)


def run(test: Scenario):
    site = Site(test)
    site.provision()
    site.store_data()
    site.expect_working()
    site.upgrade_os(NEXT_SYSTEM, "B")
    reboot(test, site)
    roll_back(test, site)
    site.upgrade_os(LAST_SYSTEM, "A")
    change_cilium(test, site)
    replace_host(test, site)
    volumes.expect_restore(test, DATA)


def reboot(test: Scenario, site: Site):
    test.say("a changed boot stage reboots the hosts")
    start = time.monotonic()
    site.update(os={"stages": {"initramfs": [{"name": "panic", "sysctl": {"kernel.panic": 20}}]}})
    test.check_rebooted_in_turn(site.hosts, since=start)


def roll_back(test: Scenario, site: Site):
    test.say("the site gets an OS image in which kubelet does not start")
    update = site.propose(BROKEN_SYSTEM["version"], spec={"update": {"validateTimeout": "1m"}})
    with clients.served(test):
        test.approve(update)
        # Hosts have also rebooted for the boot stage of the profile when they joined.
        checks.expect_rolled_back(test, update, systems.system(**BROKEN_SYSTEM).digest, boots="AABBAB")
    test.expect_system(site.hosts, systems.system(**NEXT_SYSTEM), "B")
    site.check_markers()
    test.lab.hub.corbel("rollout", "abort", name(update))
    test.expect_phase(update, "Aborted")


def change_cilium(test: Scenario, site: Site):
    test.say("a changed value turns on Cilium's metrics")
    boots = [checks.slots(host) for host in site.hosts]
    site.update(cni={"charts": {"cilium": {"prometheus": {"enabled": True}}}})
    for host in site.hosts:
        test.expect(
            f"Cilium serves them on {host.name}", lambda: ("cilium_" in fetch(host.address, 9962, "/metrics"), "")
        )
    test.check("no host has rebooted", boots == [checks.slots(host) for host in site.hosts])


def replace_host(test: Scenario, site: Site):
    old, [new] = site.hosts[-1], test.start_hosts(1)
    test.say(f"{new.name} replaces {old.name}")
    test.require(f"{old.name} has Cilium's data path", bool(traces_of_cilium(old)))
    site.hosts[-1] = new
    with clients.served(test):
        test.lab.hub.apply(site.cluster())
        site.expect_working()
        checks.expect_free(test, [old])
        checks.expect_reset(test, old)
        test.expect(f"{old.name} has nothing of Cilium", lambda: (not (left := traces_of_cilium(old)), left or ""))
    etcd.expect_members(test, site.hosts)


def traces_of_cilium(host: Host) -> list[str]:
    """Returns the commands that show an interface, a rule, a BPF object, a process or a file of Cilium."""
    commands = ["ip link", "iptables-save", "find /sys/fs/bpf /etc/cni/net.d /opt/cni/bin", "cat /proc/[0-9]*/comm"]
    return [command for command in commands if "cilium" in host.run("sh", "-c", f"{command} || true").lower()]
