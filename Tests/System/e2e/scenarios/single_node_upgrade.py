"""A cluster of one host gets a new OS image. It is down once, and only if the approval includes that."""

import time

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, name

from .. import checks
from ..scenario import API_GAP, NEXT_SYSTEM, Scenario
from .provision import check_cluster

SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    hosts = test.provision(1)
    system = systems.system(**NEXT_SYSTEM)
    update = test.propose(test.lab.system_change(system))
    plan = update["spec"]["plan"]
    downtime = plan.get("downtime")
    test.check("the plan is a repave with downtime", plan["impact"] == "Repave" and bool(downtime), downtime)
    approval = test.lab.hub.attempt("approve", name(update), "--no-wait")
    checks.check_refused(test, "an approval without the downtime is refused", approval, "downtime")
    test.check("the update is still not approved", not field(test.current(update), "spec", "approval", "approved"))

    responses = []

    def request():
        test.lab.site.get("/api/v1/namespaces/default", timeout=2)
        responses.append(time.monotonic())

    with checks.sampling(request):
        test.roll_out(update, "--downtime")
        test.expect_green()
    gaps = [round(later - earlier) for earlier, later in zip(responses, responses[1:]) if later - earlier > API_GAP]
    test.check("the API was down once", len(gaps) == 1, f"for {gaps} s")
    test.check("the host has rebooted once", checks.slots(hosts[0]) == "AB", checks.slots(hosts[0]))
    test.expect_system(hosts, system, "B")
    check_cluster(test, hosts)
    test.report_forecast(update)
