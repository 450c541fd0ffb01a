"""Reverts a value that was rolled out, a profile that was edited in place, and a system that halted halfway."""

from corbel_dev.lab import systems
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import FIRST_VERSION
from corbel_dev.lab.traffic import fetch

from .. import checks
from ..scenario import NEXT_SYSTEM, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]
GREETING = "Closed for the holidays"


def run(test: Scenario):
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]), update={"validateTimeout": "2m"})

    test.roll_out(test.propose(test.lab.change("1.0.1", web={"values": f"greeting: {GREETING}"})))
    test.expect("the page has the new greeting", lambda: (GREETING in fetch(control.address), ""))
    revert(test)
    test.expect("the page has its previous greeting", lambda: ("Hello from the edge" in fetch(control.address), ""))

    test.say("the profile is edited in place")
    test.roll_out(test.propose(test.lab.change(FIRST_VERSION, web={"values": f"greeting: {GREETING}"})))
    test.expect("the page has the new greeting", lambda: (GREETING in fetch(control.address), ""))
    revert(test)
    test.expect("the page has its previous greeting", lambda: ("Hello from the edge" in fetch(control.address), ""))
    test.lab.hub.apply(*test.lab.change(FIRST_VERSION))

    system = systems.system(**NEXT_SYSTEM)
    break_other_systems(worker)
    update = test.propose(test.lab.system_change(system))
    test.approve(update, "--downtime")
    failed = checks.expect_rolled_back(test, update, system.digest)
    test.check(f"the host that failed is {worker.name}", failed is worker, failed)
    test.expect_system([control], system, "B")

    revert(test, "--downtime")
    test.expect_system(hosts, systems.system(FIRST_VERSION), "A")
    boots = {host: checks.slots(host) for host in hosts}
    test.check("the revert has rebooted only the host that had been updated", set(boots.values()) == {"ABA"}, boots)
    test.expect_green()
    checks.expect_web(test, hosts)


def break_other_systems(host: Host):
    """Lets kubelet start on this host only in the first OS image. Every system gets the files in `machine/etc`."""
    file = host.path("/var/lib/corbel/machine/etc/systemd/system/kubelet.service.d/20-first-system.conf")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(f"[Service]\nExecStartPre=/bin/grep -q IMAGE_VERSION=.{FIRST_VERSION}. /usr/lib/os-release\n")


def revert(test: Scenario, *options: str):
    test.expect_phase(test.revert(*options))
    version = test.lab.cluster()["spec"]["profiles"][0]["version"]
    test.check("the cluster's spec has the previous version of its profile", version == FIRST_VERSION, version)
