"""A new cluster of three hosts takes a rolling A/B upgrade, and no request fails."""

import time

from lab import systems
from scenario import NEXT_SYSTEM, Scenario
from scenarios.provision import check_cluster

SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    hosts = test.provision()
    check_cluster(test, hosts)
    system = systems.system(**NEXT_SYSTEM)
    update = test.propose(test.lab.system_change(system))
    plan = update["spec"]["plan"]
    test.check(
        "the plan is a repave of every host, without downtime",
        plan["impact"] == "Repave" and len(plan["hosts"]) == len(hosts) and "downtime" not in plan)

    start = time.monotonic()
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green()
    test.expect_system(hosts, system, "B")
    test.check_rebooted_in_turn(hosts, since=start)
    test.report_forecast(update)
