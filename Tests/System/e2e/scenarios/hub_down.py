"""Without its hub, a site heals, scales and finishes an upgrade. The hub catches up, and so does one from a backup."""

import shutil
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import CLUSTER, SITE_API, first_wait

from .. import checks, processes, workload
from ..scenario import NEXT_SYSTEM, ROLLOUT, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    lab = test.lab
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    # Its budget blocks the first drain until it is scaled up, so no host goes down while the hub still runs.
    workload.start(test, control, others=[worker])
    system = systems.system(**NEXT_SYSTEM)
    backup = lab.directory / "hub.tar.age"
    lab.hub.corbel("backup", "create", "--data-dir", lab.hub.data, "--to", backup)
    change = lab.system_change(system)
    update = test.propose(change)
    test.approve(update, "--downtime")
    checks.expect_prepared(test, update, hosts)

    lab.hub.kill()
    test.check("the hub is killed before any host has rebooted", all(checks.slots(host) == "A" for host in hosts))
    victim = name(workload.ready_pods(test)[0])
    lab.site.kubectl("delete", "pod", victim)
    expect_pods(test, f"another pod replaces {victim}", workload.REPLICAS)
    lab.site.kubectl("scale", "deployment", workload.NAME, "--replicas", 4)

    def completed():
        now = lab.site.get(f"{SITE_API}/clusterupdates/{name(update)}")
        return field(now, "status", "phase") == "Completed", first_wait(now)

    test.expect("the site completes the update", completed, ROLLOUT)
    test.expect_system(hosts, system, "B")
    expect_pods(test, f"{workload.NAME} is scaled to 4 pods", 4)
    lab.site.kubectl("delete", "service", "web", "-n", "web")
    test.expect(
        "the site restores a deleted Service of a layer",
        lambda: (bool(lab.site.get("/api/v1/namespaces/web/services/web")), ""),
    )
    checks.expect_web(test, hosts)

    test.say("the hub is back")
    lab.hub.start()
    test.expect_phase(update)
    test.expect(
        "the hub knows the new OS image of every host",
        lambda: (
            all(field(checks.edge_host(test, host), "status", "os", "version") == system.version for host in hosts),
            "",
        ),
    )
    test.expect_green()

    before = processes.Snapshot(hosts)
    restore_hub(test, backup)
    test.check("the restored hub has the update that its backup lacks", name(update) in map(name, lab.updates()))
    lab.hub.publish(system)
    lab.hub.apply(*change)
    test.expect_green()
    test.check("the restore has restarted nothing at the site", not before.restarted(), before.restarted() or "")
    test.roll_out(test.propose(lab.change("1.2.0", web={"values": "greeting: restored\n"})))
    test.expect_green()


def restore_hub(test: Scenario, backup: Path):
    """Follows docs/how-to/back-up-and-restore.md, with nothing but the backup and the recovery key."""
    hub = test.lab.hub
    test.say("the hub is lost with its disk")
    hub.kill()
    key = shutil.copy(hub.data / "pki/recovery.key", backup.parent)
    shutil.rmtree(hub.data)
    hub.corbel("backup", "restore", "--from", backup, "--recovery-key", key, "--data-dir", hub.data)
    hub.start()

    def has_caught_up():
        cluster = test.lab.cluster()
        return "corbel.dev/restored" not in cluster["metadata"].get("annotations", {}), first_wait(cluster)

    test.expect(f"the restored hub catches up with {CLUSTER}", has_caught_up)


def expect_pods(test: Scenario, what: str, count: int):
    def ready():
        pods = [name(pod) for pod in workload.ready_pods(test)]
        return len(pods) == count, pods

    test.expect(what, ready)
