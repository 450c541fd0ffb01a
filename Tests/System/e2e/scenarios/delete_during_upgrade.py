"""A cluster is deleted just as a host passes the gate of an OS upgrade. All hosts become free."""

import time

from corbel_dev.lab import systems
from corbel_dev.lab.lab import CLUSTER

from .. import checks
from ..scenario import NEXT_SYSTEM, ROLLOUT, Scenario

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]


def run(test: Scenario):
    hosts = test.provision()
    update = test.propose(test.lab.system_change(systems.system(**NEXT_SYSTEM)))
    test.approve(update)
    test.expect(
        "a host starts its upgrade",
        lambda: ("Applying" in (phases := checks.host_phases(test.current(update))).values(), phases),
        ROLLOUT,
    )
    start = time.monotonic()
    result = test.lab.hub.attempt("delete", "edgecluster", CLUSTER, "--timeout", "6m")
    test.say(result.stderr)
    test.require("the cluster is gone within six minutes", result.returncode == 0, f"{time.monotonic() - start:.0f} s")
    test.lab.site = None
    checks.expect_free(test, hosts)
