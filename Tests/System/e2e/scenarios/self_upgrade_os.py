"""The only host of a site of the previous release gets a new OS image, and leads again after it has fallen back."""

from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.lab import FIRST_VERSION, control_plane

from .. import checks
from ..scenario import NEXT_SYSTEM, Scenario
from .overload import LEASE
from .self_upgrade import PREVIOUS, expect_migration, start_previous_release, upgrade_hub

ON_REQUEST = True
IS_SMALL = True
STARTS_ITS_HUB = True
SYSTEMS = [NEXT_SYSTEM]


def prepare(directory: Path):
    systems.system(FIRST_VERSION, release=PREVIOUS)


def run(test: Scenario):
    lab = test.lab
    hosts = [host] = start_previous_release(test, 1)
    test.create_cluster([control_plane(hosts)])
    lab.site.kubectl("create", "secret", "generic", "till", "--from-literal=pin=1234")
    upgrade_hub(test, hosts)
    test.roll_out(test.propose(lab.system_change(systems.system(**NEXT_SYSTEM))), "--downtime")
    expect_migration(test, host)
    test.expect_green()
    test.expect(
        "the previous slot gets the new agent", lambda: (host.path("/var/lib/corbel/boot/A/agent").exists(), "")
    )

    def term() -> int:
        return lab.site.get(LEASE)["spec"]["leaseTransitions"]

    before = term()
    host.cut_power()
    # Each choice is a boot that fails. The previous slot gets one boot after every eight of these.
    test.require("the boot loader falls back", any(host.disk.choose_slot() == "A" for _ in range(10)))
    for _ in range(8):
        host.disk.choose_slot()
    host.power_on()
    test.expect("the site has a leader, at its virtual IP", lambda: (term() > before, ""))
    test.check("the host runs its previous OS image", checks.slots(host) == "ABA", checks.slots(host))
