"""One cluster is provisioned, returns to a snapshot, grows, loses a worker, and takes an OS upgrade. CI runs it."""

import time
from contextlib import nullcontext

from corbel_dev.lab import distribution, systems
from corbel_dev.lab.lab import control_plane, edge_cluster, pool

from .. import checks, etcd, exposure, recovery
from ..scenario import NEXT_SYSTEM, PROVISIONING, Scenario
from .provision import check_cluster

SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    lab, system = test.lab, systems.system(**NEXT_SYSTEM)
    *hosts, worker = test.start_hosts(4)
    # With one host, a restore takes a third of the time. The scenario `restore` has three.
    test.create_cluster([control_plane(hosts[:1])])
    uid = recovery.create_application(test)
    snapshot = recovery.take_snapshot(test)
    lab.site.kubectl("delete", "namespace", recovery.NAMESPACE)
    recovery.expect_completed(test, recovery.start(test, snapshot), uid)
    lab.site.kubectl("delete", "namespace", recovery.NAMESPACE, "--wait=false")

    with exposure.watching_keys(test, hosts[0]) if distribution.IS_KUBEADM else nullcontext():
        for workers in [[worker], []]:
            test.say(f"the cluster is to have the hosts {', '.join(checks.names(hosts + workers))}")
            lab.hub.apply(edge_cluster([control_plane(hosts), pool("workers", "worker", workers)]))
            test.expect_green(checks.names(hosts + workers), PROVISIONING)
            checks.expect_web(test, workers)
    check_cluster(test, hosts)
    checks.expect_free(test, [worker])
    checks.expect_reset(test, worker)
    worker.cut_power()

    update, start = test.propose(lab.system_change(system)), time.monotonic()
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green(checks.names(hosts))
    test.expect_system(hosts, system, "B")
    test.check_rebooted_in_turn(hosts, since=start)
    etcd.expect_members(test, hosts)
