"""The hub and the hosts crash at random during an upgrade. It completes, and nothing is lost.

The environment variable SEED repeats the order and the delays of an earlier run."""

import random
import time

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CORBEL_API, SITE_API

from ...support.seed import SEED
from .. import checks, etcd
from ..scenario import NEXT_SYSTEM, PROVISIONING, Scenario
from .provision import check_cluster

SYSTEMS = [NEXT_SYSTEM]
HUB, UPDATING, LEADER, BYSTANDER = "the hub", "a host that is being updated", "the site's leader", "a bystander"
# At most four of these hit the same host, and a system on trial may boot four more times.
VICTIMS = [HUB, HUB, UPDATING, UPDATING, UPDATING, LEADER, BYSTANDER]
# The most seconds before a crash, and for which the victim stays down.
LONGEST_DELAY, LONGEST_DOWNTIME = 25, 10


def run(test: Scenario):
    test.say(f"SEED={SEED} repeats this run, as far as timing allows")
    generator = random.Random(SEED)
    hosts = test.provision()
    before = identities(test)
    system = systems.system(**NEXT_SYSTEM)
    update = test.propose(test.lab.system_change(system))

    test.approve(update)
    kill_hub(test, update, generator.uniform(0, LONGEST_DOWNTIME))
    for victim in generator.sample(VICTIMS, len(VICTIMS)):
        time.sleep(generator.uniform(0, LONGEST_DELAY))
        downtime = generator.uniform(0, LONGEST_DOWNTIME)
        phase = field(test.current(update), "status", "phase")
        test.require(f"the update is in progress when {victim} crashes", phase not in ["Completed", "Halted"], phase)
        if victim == HUB:
            kill_hub(test, update, downtime)
        else:
            cut_power(test, choose(test, update, victim), downtime)

    test.expect_phase(update)
    test.expect_green()
    test.expect_system(hosts, system, "B")
    marks = checks.failed_images(test)
    test.check("no host blames the system for a power cut", not marks, marks or "")
    test.check("no host was lost or created again, at the hub or at the site", identities(test) == before)
    etcd.expect_members(test, hosts)
    check_cluster(test, hosts)


def identities(test: Scenario) -> set[str]:
    """Returns the UIDs of the objects that stand for the hosts."""
    objects = [*test.lab.hub.api.items(f"{CORBEL_API}/edgehosts"), *test.host_machines().values(), *test.lab.nodes()]
    return {item["metadata"]["uid"] for item in objects}


def kill_hub(test: Scenario, update: dict, seconds: float):
    test.lab.hub.kill()
    test.say(f"the hub is killed, for {seconds:.0f} s")
    time.sleep(seconds)
    test.lab.hub.start()
    test.check("it still has the approval", field(test.current(update), "spec", "approval", "approved") is True)


def choose(test: Scenario, update: dict, victim: str) -> Host:
    """Waits until a host has the role of `victim`, and returns it."""
    hosts, candidates = list(test.lab.hosts.values()), []

    def find():
        phases = checks.host_phases(test.lab.site.get(f"{SITE_API}/clusterupdates/{name(update)}"))
        updating = [host for host in hosts if phases.get(host.name) in ["Preparing", "Applying"]]
        bystanders = [host for host in hosts if phases.get(host.name) in ["Prepared", "Done"]]
        candidates[:] = {UPDATING: updating, BYSTANDER: bystanders, LEADER: checks.virtual_ip_holders(hosts)}[victim]
        return bool(candidates), phases

    test.expect(f"there is {victim}", find)
    return candidates[0]


def cut_power(test: Scenario, host: Host, seconds: float):
    host.cut_power()
    test.say(f"{host.name} loses power, for {seconds:.0f} s")
    time.sleep(seconds)
    host.power_on()
    # Boots in which the agent never starts would rightly count against the system.
    test.expect(
        "its agent reports again",
        lambda: (field(test.host_machines()[host.name], "status", "bootID") == checks.boot_id(host), ""),
        PROVISIONING,
    )
