"""One cluster is provisioned, takes an OS upgrade, gains and loses a worker, and returns to a snapshot. CI runs it."""

import time

import checks
import etcd
import recovery
from lab import systems
from lab.lab import control_plane, edge_cluster, pool
from scenario import NEXT_SYSTEM, Scenario
from scenarios.provision import check_cluster

SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    lab, system = test.lab, systems.system(**NEXT_SYSTEM)
    hosts = test.provision()
    check_cluster(test, hosts)

    [worker] = test.start_hosts(1)
    for workers in [[worker], []]:
        test.say(f"{worker.name} is {'added to' if workers else 'removed from'} the cluster")
        lab.hub.apply(edge_cluster([control_plane(hosts), pool("workers", "worker", workers)]))
        test.expect_green(checks.names(hosts + workers))
        checks.expect_web(test, workers)
    checks.expect_free(test, [worker])
    checks.expect_reset(test, worker)
    worker.cut_power()

    update, start = test.propose(lab.system_change(system)), time.monotonic()
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green(checks.names(hosts))
    test.expect_system(hosts, system, "B")
    test.check_rebooted_in_turn(hosts, since=start)

    uid = recovery.create_application(test)
    snapshot = recovery.take_snapshot(test)
    lab.site.kubectl("delete", "namespace", recovery.NAMESPACE)
    recovery.expect_completed(test, recovery.start(test, snapshot), uid)
    test.expect_green(checks.names(hosts))
    etcd.expect_members(test, hosts)
