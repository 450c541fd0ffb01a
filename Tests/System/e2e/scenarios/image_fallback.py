"""An OS image that cannot reach the hub is committed while the hub is down. The site returns to its previous image."""

import json

from corbel_dev.lab import systems
from corbel_dev.lab.lab import FIRST_VERSION, control_plane

from .. import checks
from ..scenario import PROVISIONING, Scenario

IS_SMALL = True
ISOLATED = {"version": "1.3.0", "isolated": True}
SYSTEMS = [ISOLATED]


def run(test: Scenario):
    hosts = [host] = test.start_hosts(1)
    policy = {"fallbackAfter": "30s", "fallbackDowntime": True, "validateTimeout": "80s", "validateLimit": "80s"}
    test.create_cluster([control_plane(hosts)], update=policy)
    system = systems.system(**ISOLATED)
    update = test.propose(test.lab.system_change(system))
    plan = json.loads(test.lab.hub.attempt("plan", "-o", "json").stdout)["clusters"][0]
    test.check("the plan announces the fallback", "for 30s" in plan.get("fallback", ""), plan.get("fallback"))

    test.approve(update, "--downtime")
    test.expect("the host writes the image", lambda: ("b" in slots(test, host), ""), PROVISIONING)
    test.lab.hub.kill()
    # The host first returns to its previous image, to find out whether the new one or the hub is at fault.
    test.expect("the host commits the image", lambda: (slots(test, host).get("committed") == "B", ""), PROVISIONING)
    test.expect_system(hosts, system, "B")
    before = checks.slots(host)
    test.lab.hub.start()

    test.say("the hub is back, but the new image does not reach it")
    test.expect_system(hosts, systems.system(FIRST_VERSION), "A")
    test.expect_phase(update)
    test.expect("the hub says why", lambda: ("does not reach the hub" in json.dumps(test.lab.cluster()["status"]), ""))
    test.check("the host has rebooted once more", checks.slots(host) == before + "A", checks.slots(host))
    checks.expect_web(test, hosts)


def slots(test: Scenario, host) -> dict:
    return test.host_machines()[host.name]["status"]["slots"]
