"""PostgreSQL on Ceph loses no write through maintenance, fencing, a shutdown, an OS upgrade and a replacement."""

import json
import time
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab import network, programs, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.bmc import Controllers
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, SITE_API, control_plane, resource

from .. import checks
from ..scenario import NEXT_SYSTEM, PROVISIONING, Scenario
from ..stateful import ceph, database
from .fencing import attach, is_back
from .storage_gates import expect_wait

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]
HOOKS = "/apis/batch/v1/jobs?labelSelector=corbel.dev/removed-host"


def blocker() -> str:
    return "" if programs.CONTENT else "needs `CONTENT=DIR`"


def prepare(directory: Path):
    ceph.image()
    database.image()


def run(test: Scenario):
    # All hosts report the same two busy processors.
    test.ignored_health = ["ResourceThreshold"]
    test.create_cluster([control_plane(test.start_hosts(3))], profiles=ceph.add_profile(test.lab))
    expect_healthy(test)
    postgresql = database.Database(test)
    postgresql.start()
    for step in [maintain, fence, shut_down, upgrade, replace]:
        test.say(step.__doc__)
        with postgresql.writing():
            step(test, test.lab.hosts[postgresql.host()])
            expect_healthy(test)


def members(test: Scenario) -> list[Host]:
    return [test.lab.hosts[host] for host in test.lab.cluster()["spec"]["pools"][0]["hosts"]]


def expect_healthy(test: Scenario):
    test.expect("Ceph is healthy", lambda: ceph.health(test.lab), 600)


@contextmanager
def watching_drains(test: Scenario, condition: str = "a healthy Ceph", observe=ceph.health):
    """Expects that a condition holds whenever the drain of a host begins."""
    drains = {}

    def sample():
        for node in test.lab.nodes():
            if node["spec"].get("unschedulable") and name(node) not in drains:
                drains[name(node)] = observe(test.lab)

    with checks.sampling(sample):
        yield
    is_safe = bool(drains) and all(is_healthy for is_healthy, _ in drains.values())
    test.check(f"each drain has begun with {condition}", is_safe, drains)


def maintain(test: Scenario, host: Host):
    """The database's host goes into maintenance while Ceph cannot resync another one."""
    lab = test.lab
    other = next(member for member in members(test) if member is not host)
    ceph.command(lab, "osd", "set", "nobackfill")
    ceph.command(lab, "osd", "set", "norecover")
    other.cut_power()
    test.expect("Ceph misses an OSD", lambda: ("PG_DEGRADED" in (seen := ceph.health(lab)[1]), seen))
    other.power_on()
    test.expect("it is back, with stale data", lambda: (is_stale(seen := ceph.health(lab)[1]), seen))
    plan = lab.hub.corbel("host", "restart", host.name, "--dry-run")
    test.check("the plan says that the probe fails", 'has "HEALTH_WARN"' in plan, plan)
    with watching_drains(test):
        lab.hub.api.kubectl("patch", "edgehost", host.name, "--type=merge", "--patch", '{"spec":{"maintenance":true}}')
        expect_wait(test, "the maintenance waits for Ceph", f"{host.name} waits for the probe ceph-health")
        for flag in ["nobackfill", "norecover"]:
            ceph.command(lab, "osd", "unset", flag)
        lab.hub.corbel("host", "maintain", host.name, "--timeout", "5m")
    lab.hub.corbel("host", "maintain", host.name, "--end")


def is_stale(checks: str) -> bool:
    return "PG_DEGRADED" in checks and "OSD_DOWN" not in checks


def replace(test: Scenario, host: Host):
    """A new host replaces that of the database."""
    lab = test.lab
    hosts = [*(member for member in members(test) if member is not host), *test.start_hosts(1)]
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [host.name]}]}
    spec = {"capacity": {"storage": "1Mi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/srv"}}
    spec |= {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
    spec |= {"claimRef": {"namespace": "default", "name": "receipts"}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "receipts"}, "spec": spec}
    lab.site.kubectl("apply", "-f", "-", input=json.dumps(volume))
    change = resource("EdgeCluster", CLUSTER, lab.cluster()["spec"] | {"pools": [control_plane(hosts)]})
    plan = lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents([change])).stdout
    test.check("the plan names a local volume that is lost", "default/receipts, which its removal loses" in plan, plan)

    def is_empty(_):
        jobs = lab.site.items(HOOKS)
        return any(field(job, "status", "succeeded") for job in jobs), list(map(name, jobs))

    # The host has no data left by then, so the health of the others does not depend on it.
    with watching_drains(test, "Ceph's word that its OSD is safe to destroy", is_empty):
        lab.hub.apply(change)
        test.expect_green(checks.names(hosts), PROVISIONING)

    def has_left():
        # `ceph node ls` crashes the monitors of Ceph 16 once one of them is removed.
        tree = json.loads(ceph.command(lab, "osd", "tree", "--format=json"))
        found = sorted(node["name"] for node in tree["nodes"] if node["type"] == "host")
        return found == sorted(checks.names(hosts)) and ceph.health(lab)[0], found

    test.expect(f"Ceph has given up {host.name}", has_left)
    jobs = lab.site.items(HOOKS)
    test.check("each hook has run once", len(jobs) == 2, list(map(name, jobs)))
    host.cut_power()


def fence(test: Scenario, host: Host):
    """The database's host hangs, and is fenced."""
    lab = test.lab
    hosts = members(test)
    switched = []

    def switch(name: str, system: dict):
        target = lab.hosts[name]
        if target.has_power != (system["power_state"] == "On"):
            switched.append(name)
            target.cut_power() if target.has_power else target.power_on()

    def set_policy(is_enabled: bool):
        patch = json.dumps({"spec": {"fencing": {"enabled": is_enabled, "afterSeconds": 10}}})
        lab.hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type=merge", "--patch", patch)
        path = f"{SITE_API}/edgeclusters/{CLUSTER}"
        test.expect(
            "the site has the policy",
            lambda: (field(lab.site.get(path), "spec", "fencing", "enabled") == is_enabled, ""),
        )

    with Controllers(lab.directory / "bmc", checks.names(hosts), switch, address=network.HUB_ADDRESS) as bmcs:
        attach(test, bmcs, hosts)
        set_policy(True)
        network.pull_cable(host.name)
        test.expect(f"{host.name} is switched off and on", lambda: (switched == [host.name] * 2, switched), 600)
        test.expect("it returns, and loses the taint", lambda: is_back(test, host))
        set_policy(False)
    test.expect_green(checks.names(hosts))


def shut_down(test: Scenario, _: Host):
    """The site shuts down, and starts again."""
    hosts = members(test)
    test.lab.hub.corbel("cluster", "shutdown", CLUSTER, "--yes", "--timeout", "3m")
    test.expect("all hosts switch themselves off", lambda: (not any(host.has_power for host in hosts), ""))
    for host in hosts:
        host.power_on()
    checks.expect_rejoined(test, hosts)
    test.expect_green(checks.names(hosts))


def upgrade(test: Scenario, _: Host):
    """Every host takes a new OS image."""
    hosts = members(test)
    update = test.propose(test.lab.system_change(systems.system(**NEXT_SYSTEM)))
    start = time.monotonic()
    with watching_drains(test):
        test.roll_out(update)
    test.check_rebooted_in_turn(hosts, since=start)
