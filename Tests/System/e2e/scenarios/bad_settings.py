"""A wrong proxy, a wrong address and a failing step of user data each stop at the first host, and no request fails."""

import base64
import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import control_plane, edge_cluster
from corbel_dev.lab.network import HUB_ADDRESS

from .. import checks, processes
from ..scenario import Scenario
from .site_properties import edge_host, port

POLICY = {"validateTimeout": "1m"}


def run(test: Scenario):
    hosts = test.start_hosts(3)

    def cluster(**fields) -> dict:
        return edge_cluster([control_plane(hosts)], update=POLICY, **fields)

    test.create_cluster([control_plane(hosts)], update=POLICY)
    with test.under_traffic():
        test.say("a proxy that does not exist")
        proxy = cluster(site={"proxy": {"httpProxy": f"http://{HUB_ADDRESS}:9"}})
        first = expect_halt(test, test.propose([proxy]), "did not reach the hub")
        environment = first.run("sh", "-c", "cat /proc/$(systemctl show -p MainPID --value containerd)/environ")
        test.check("its containerd has no proxy", "HTTPS_PROXY" not in environment)
        revert(test)

        test.say("addresses in another network")
        addresses = [edge_host(host, port(f"198.51.100.{11 + index}")) for index, host in enumerate(hosts)]
        test.lab.hub.apply(*addresses)
        first = expect_halt(test, expect_update_of_all(test), "must keep its address")
        shown = first.run("ip", "-brief", "address", "show", "eth0")
        test.check("it has only its old address", first.address in shown and "198.51" not in shown, shown)
        routes = first.run("ip", "route", "show", "root", "10.244.0.0/16")
        test.check("it has the pod network's routes to both other nodes", routes.count(" via ") == 2, routes)
        revert(test)
        test.lab.hub.apply(*[edge_host(host, {}) for host in hosts])

        test.say("a step of user data that fails")
        step = {"name": "mount the shelf", "commands": ["false"]}
        data = {"userData": base64.b64encode(json.dumps({"stages": {"boot": [step]}}).encode()).decode()}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "hosts"}, "data": data}
        expect_halt(test, test.propose([secret, cluster(userDataFrom={"name": "hosts"})]), step["name"])
        revert(test)
    checks.expect_web(test, hosts)


def expect_update_of_all(test: Scenario) -> dict:
    """Returns the update that changes all hosts. Each edit of an EdgeHost supersedes the update before it."""

    def changed() -> set[str]:
        changes = field(test.lab.updates()[-1], "spec", "plan", "settings", default=[])
        return {host for change in changes for host in change.get("hosts", [])}

    test.expect("one update changes all hosts", lambda: (changed() == set(test.lab.hosts), sorted(changed())))
    return test.lab.updates()[-1]


def expect_halt(test: Scenario, update: dict, cause: str):
    """Approves an update, expects that it fails on one host and touches no other, and returns that host."""
    before = {host: processes.Snapshot([host]) for host in test.lab.hosts.values()}
    test.approve(update)
    test.expect_phase(update, "Halted")
    status = test.current(update)["status"]
    reverted = [entry["name"] for entry in status["hosts"] if entry["phase"] == "Reverted"]
    test.require("one host has rolled back", len(reverted) == 1, reverted or status["hosts"])
    first = test.lab.hosts[reverted[0]]
    explanation = test.lab.hub.corbel("explain", name(update))
    test.check("`corbel explain` names the cause", cause in " ".join(explanation.split()), explanation)
    for host, snapshot in before.items():
        if host is not first:
            checks.check_untouched(test, host.name, snapshot)
    checks.expect_rejoined(test, [first])
    return first


def revert(test: Scenario):
    test.revert()
    expect_settled(test)


def expect_settled(test: Scenario):
    test.expect("no update is open", lambda: (not field(test.lab.cluster(), "status", "openUpdates"), ""))
    test.expect_green()
