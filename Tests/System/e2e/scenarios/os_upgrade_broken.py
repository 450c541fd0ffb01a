"""kubelet does not start in the new OS image. The first host rolls back, the rollout halts, and no request fails."""

import json

from corbel_dev.lab import systems
from corbel_dev.lab.api import name
from corbel_dev.lab.lab import FIRST_VERSION, control_plane

from .. import checks, etcd, processes
from ..scenario import BROKEN_SYSTEM, Scenario

SYSTEMS = [BROKEN_SYSTEM]


def run(test: Scenario):
    hosts = test.start_hosts(3)
    test.create_cluster([control_plane(hosts)], update={"validateTimeout": "1m"})
    system = systems.system(**BROKEN_SYSTEM)
    update = test.propose(test.lab.system_change(system))
    before = {host: processes.Snapshot([host]) for host in hosts}

    with test.under_traffic():
        test.approve(update)
        first = checks.expect_rolled_back(test, update, system.digest)
    test.expect_system(hosts, systems.system(FIRST_VERSION), "A")
    for host in hosts:
        if host is not first:
            checks.check_untouched(test, host.name, before[host])
    etcd.expect_members(test, hosts)
    checks.expect_web(test, hosts)

    explanation = json.loads(test.lab.hub.corbel("explain", name(update), "-o", "json"))
    findings = "; ".join(explanation["findings"])
    test.check(
        "`corbel explain` names the host, and says that caused by it",
        f"{first.name} rolled back" in findings and "caused by the host" in findings,
        findings,
    )
    remedies = "; ".join(wait["unblockedBy"] for wait in explanation["waits"])
    test.check("it says what to do next", "corbel rollout revert" in remedies, remedies)
