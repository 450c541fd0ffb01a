"""Three restarts that are requested at once, and a host that is switched off for repair, lose no request."""

import time
from concurrent.futures import ThreadPoolExecutor

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER

from .. import alerts, checks, etcd
from ..scenario import Scenario


def run(test: Scenario):
    hosts = test.provision()
    checks.expect_spread(test)
    with test.under_traffic():
        restart_all(test, hosts)
        repair(test, hosts[0], hosts[1])
    etcd.expect_members(test, hosts)
    test.lab.site.kubectl("cordon", hosts[2].name)
    test.expect(
        "`corbel explain` shows a node that somebody has cordoned",
        lambda: (f"{hosts[2].name} is cordoned" in (text := test.lab.hub.corbel("explain", CLUSTER)), text),
    )


def restart_all(test: Scenario, hosts: list[Host]):
    hub = test.lab.hub
    plans = "".join(hub.corbel("host", "restart", host.name, "--dry-run") for host in hosts)
    test.check("the plans name the pods that move", "kube-system/coredns" in plans, plans)
    start = time.monotonic()

    def restart(host: Host):
        result = hub.attempt("host", "restart", host.name, "--timeout", "15m")
        test.say(result.stderr + result.stdout)
        test.check(f"{host.name} is drained, and restarts", result.returncode == 0 and "Draining" in result.stderr)

    with ThreadPoolExecutor(len(hosts)) as executor:
        list(executor.map(restart, hosts))
    test.check_rebooted_in_turn(hosts, start)
    test.expect_green()


def repair(test: Scenario, host: Host, other: Host):
    hub = test.lab.hub
    alerts.make_prompt(test)
    result = hub.attempt("host", "maintain", host.name, "--timeout", "5m")
    test.say(result.stderr + result.stdout)
    test.require("maintenance drains the host", f"{host.name} can be switched off" in result.stderr)
    hub.corbel("host", "shutdown", host.name, "--timeout", "5m")
    test.expect("it switches itself off without a BMC", lambda: (not host.has_power, ""))
    test.expect("the site misses it", lambda: (f"{host.name} is unreachable" in hub.corbel("explain", CLUSTER), ""))

    boot = checks.boot_id(other)
    result = hub.attempt("host", "restart", other.name, "--timeout", "30s")
    test.say(result.stderr + result.stdout)
    test.check("the plan of another restart names the quorum", "would lose its quorum" in result.stderr)
    test.check("that restart waits, and expires", result.returncode == 1 and checks.boot_id(other) == boot)
    test.check("the host raises no alert", not {"NodeHeartbeat", "Datastore"} & (seen := alerts.firing(test)), seen)

    host.power_on()

    def is_back():
        node = test.lab.site.get(f"/api/v1/nodes/{host.name}")
        return field(node, "status", "nodeInfo", "bootID") == checks.boot_id(host) and field(
            node, "spec", "unschedulable"
        ), ""

    test.expect("it is back, and still cordoned", is_back)
    hub.corbel("host", "maintain", host.name, "--end")
    test.expect_green()
