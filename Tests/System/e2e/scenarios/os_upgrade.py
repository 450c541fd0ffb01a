"""A new cluster of three hosts takes a rolling A/B upgrade, and no request fails."""

import time

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, control_plane

from .. import checks
from ..host_files import StorageFiles
from ..scenario import NEXT_SYSTEM, Scenario
from .provision import check_cluster

REAL_PERIODS = True
SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    hosts = test.start_hosts(3)
    files = StorageFiles(hosts)
    hosts[0].path("/etc/forgotten.conf").touch()
    test.create_cluster([control_plane(hosts)])
    check_cluster(test, hosts)
    system = systems.system(**NEXT_SYSTEM)
    change = test.lab.system_change(system)
    test.expect(
        "host-1 reports its changed files",
        lambda: (bool(field(checks.edge_host(test, hosts[0]), "status", "inventory", "discardedFiles")), ""),
    )
    shown = test.lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change)).stdout
    discarded = [line.partition("changed on ")[2] for line in shown.splitlines() if "discards" in line]
    test.check("the plan lists the one file that is lost", discarded == ["host-1 in /etc/forgotten.conf"], discarded)
    update = test.propose(change)
    plan = update["spec"]["plan"]
    test.check(
        "the plan is a repave of every host, without downtime",
        plan["impact"] == "Repave" and len(plan["hosts"]) == len(hosts) and "downtime" not in plan,
    )

    start = time.monotonic()
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green()
    test.expect_system(hosts, system, "B")
    test.check_rebooted_in_turn(hosts, since=start)
    test.check_api_servers_exited(hosts)
    files.check(test)
    test.report_forecast(update)
