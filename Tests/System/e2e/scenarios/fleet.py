"""Three sites of one host take rollouts in waves: a bad OS image is quarantined, and a good one waits for a window."""

import json
import time

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import (
    CORBEL_API,
    FIRST_VERSION,
    PROFILE,
    control_plane,
    edge_cluster,
    first_wait,
    health,
    resource,
)

from .. import checks
from ..scenario import BROKEN_SYSTEM, NEXT_SYSTEM, PROVISIONING, ROLLOUT, Scenario

SYSTEMS = [NEXT_SYSTEM, BROKEN_SYSTEM]
CLUSTERS = ["shop-1", "shop-2", "shop-3"]


def run(test: Scenario):
    hosts = test.start_hosts(3)
    network.degrade_uplink(hosts[2].address, megabits=30, loss=0.02)
    test.lab.hub.apply(test.lab.bare_profile(systems.system(FIRST_VERSION)), *map(site, CLUSTERS, hosts))
    expect_green(test, PROVISIONING)
    quarantine_bad_image(test, hosts)
    roll_out_good_image(test, hosts)

    def has_traffic():
        months = get(test, "timelines", CLUSTERS[2]).get("traffic", [])
        # The hub records whole megabytes, and a host does not download a chunk twice.
        share = sum(month["downloadedBytes"] for month in months) / systems.kubernetes().image.stat().st_size
        return 0.99 < share < 1.1, months

    test.expect("the hub has recorded what the slow site has downloaded", has_traffic)


def site(cluster: str, host: Host) -> dict:
    manifest = edge_cluster([control_plane([host])], update={"validateTimeout": "2m"})
    manifest["metadata"]["name"] = cluster
    manifest["spec"]["network"]["controlPlaneEndpoint"]["host"] = network.host_address(10 + host.number)
    return manifest


def quarantine_bad_image(test: Scenario, hosts: list[Host]):
    updates = propose(test, systems.system(**BROKEN_SYSTEM))
    start(test, "bad", updates, waves="2,100%", maxFailures=1)
    expect_rollout(test, "bad", "Halted")
    test.expect(
        "the hub quarantines the image",
        lambda: (len(test.lab.hub.api.items(f"{CORBEL_API}/imagequarantines")) == 1, ""),
    )
    boots = [checks.slots(host) for host in hosts]
    test.check("two sites have rolled back, and the third has not rebooted", boots == ["ABA", "ABA", "A"], boots)
    approval = test.lab.hub.attempt("approve", updates[2], "--downtime", "--no-wait", "--skip-rehearsal")
    checks.check_refused(test, "the image cannot be approved for the third site", approval, "quarantined")
    test.lab.hub.corbel("delete", "fleetrollout", "bad")
    for update in updates[:2]:
        test.lab.hub.corbel("rollout", "abort", update)


def roll_out_good_image(test: Scenario, hosts: list[Host]):
    set_window(test, CLUSTERS[1], opens_in=6 * 3600)
    system, before = systems.system(**NEXT_SYSTEM), [len(host.boots) for host in hosts]
    updates = propose(test, system)
    start(test, "good", updates, waves="1,2,100%")

    def waits_for_window():
        update = get(test, "clusterupdates", updates[1])
        return "window" in first_wait(update), first_wait(update)

    test.expect("the second wave waits for its site's maintenance window", waits_for_window, ROLLOUT)
    reboots = [len(host.boots) - count for host, count in zip(hosts, before)]
    test.check("only the site of the first wave has rebooted", reboots == [1, 0, 0], reboots)
    approval = field(get(test, "clusterupdates", updates[2]), "spec", "approval", "approved")
    test.check("the third wave is not approved", not approval)

    set_window(test, CLUSTERS[1], opens_in=-600)
    expect_rollout(test, "good", "Completed")
    expect_green(test)
    releases = [host.run("cat", "/usr/lib/os-release") for host in hosts]
    test.check("all sites run the new OS image", all(f'IMAGE_VERSION="{system.version}"' in each for each in releases))
    starts = [host.boots[-1].started for host in hosts]
    test.check("they have rebooted in the order of the waves", starts == sorted(starts))


def get(test: Scenario, plural: str, title: str) -> dict:
    return test.lab.hub.api.get(f"{CORBEL_API}/{plural}/{title}")


def expect_green(test: Scenario, seconds: float = ROLLOUT):
    def green():
        clusters = [get(test, "edgeclusters", cluster) for cluster in CLUSTERS]
        late = [each for each in clusters if (field(each, "status", "phase"), health(each)) != ("Running", "Green")]
        return not late, "; ".join(f"{name(cluster)}: {first_wait(cluster)}, {health(cluster)}" for cluster in late)

    test.expect("all sites are green", green, seconds)


def propose(test: Scenario, system: systems.System) -> list[str]:
    """Gives all clusters a profile with this OS image, and returns the names of their updates."""
    hub, earlier = test.lab.hub, {name(update) for update in test.lab.updates()}
    hub.publish(system)
    hub.apply(test.lab.bare_profile(system))
    hub.corbel("profile", "set", PROFILE, system.version, "--all", "--yes")

    def pending() -> list[str]:
        return sorted({name(update) for update in test.lab.updates()} - earlier)

    test.expect("each cluster has an update", lambda: (len(pending()) == len(CLUSTERS), " ".join(pending())))
    return pending()


def start(test: Scenario, rollout: str, updates: list[str], **fields):
    spec = {"updates": updates, "soak": "20s", "downtime": True, **fields}
    test.lab.hub.apply(resource("FleetRollout", rollout, spec))


def expect_rollout(test: Scenario, rollout: str, phase: str):
    def is_in_phase():
        current = get(test, "fleetrollouts", rollout)
        return field(current, "status", "phase") == phase, first_wait(current)

    test.expect(f"the rollout is {phase}", is_in_phase, ROLLOUT)


def set_window(test: Scenario, cluster: str, opens_in: int):
    window = {"start": time.strftime("%H:%M", time.gmtime(time.time() + opens_in)), "duration": "2h"}
    patch = json.dumps({"spec": {"update": {"windows": [window]}}})
    test.lab.hub.api.kubectl("patch", "edgecluster", cluster, "--type", "merge", "--patch", patch)
