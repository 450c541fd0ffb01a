"""Five changes that need no reboot. Each does what its plan said, and nothing else restarts."""

from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import CORBEL_API, resource
from corbel_dev.lab.traffic import PROMETHEUS_PORT, fetch

from .. import checks, processes
from ..scenario import Scenario

IS_SMALL = True
MAX_PODS = "cluster: {config: {kubeletConfiguration: {maxPods: 150}}}\n"
UNUSED = "clientConfig: {oidc-client-id: shop}\n"
STAGE = "stages: {reconcile: [{name: floor plan, files: [{path: /etc/floor-plan, content: aisle 7}]}]}\n"


def run(test: Scenario):
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    checks.expect_spread(test)
    lab = test.lab

    test.say("a value of a pack")
    roll_out(test, lab.change("1.0.1", web={"values": "greeting: Open all night"}), "WorkloadRollout", {"nginx"})
    test.expect("the page has the new greeting", lambda: ("Open all night" in fetch(worker.address), ""))

    test.say("the version of a pack")
    change = lab.change("1.0.2", monitoring={"pack": {"name": "prometheus", "version": "1.0.1"}})
    roll_out(test, [next_prometheus(test), *change], "WorkloadRollout", {"prometheus"})
    test.expect(
        "Prometheus has the settings of the new version",
        lambda: ("scrape_interval: 20s" in fetch(worker.address, PROMETHEUS_PORT, "/api/v1/status/config"), ""),
    )

    test.say("a value of cluster.*")
    roll_out(test, lab.change("1.0.3", k8s={"values": MAX_PODS}), "ServiceRestart", {"kubelet"}, "--downtime")
    test.expect(
        "every node has room for 150 pods",
        lambda: (all(node["status"]["capacity"]["pods"] == "150" for node in lab.nodes()), ""),
    )

    test.say("a value of stages.reconcile")
    roll_out(test, lab.change("1.0.4", os={"values": STAGE}), "ConfigReload", set())
    test.expect(
        "every host has the file", lambda: (all(host.run("cat", "/etc/floor-plan") == "aisle 7" for host in hosts), "")
    )

    test.say("a value that nothing reads")
    roll_out(test, lab.change("1.0.5", k8s={"values": MAX_PODS + UNUSED}), "NoOp", set())
    checks.expect_web(test, hosts)


def next_prometheus(test: Scenario) -> dict:
    spec = test.lab.hub.api.get(f"{CORBEL_API}/packs/prometheus-1.0.0")["spec"]
    return resource("Pack", "prometheus-1.0.1", spec | {"version": "1.0.1", "values": "scrapeInterval: 20s"})


def roll_out(test: Scenario, change: list[dict], impact: str, restarts: set[str], *options: str):
    """Checks a change's plan, and that exactly the programs in `restarts` restart. A drain would restart others."""
    update = test.propose(change)
    planned = update["spec"]["plan"]["impact"]
    test.check(f"the plan says {impact}", planned == impact, planned)
    before = processes.Snapshot(list(test.lab.hosts.values()))
    test.roll_out(update, *options)
    test.expect(
        "the cluster runs the new revision",
        lambda: (field(test.lab.cluster(), "status", "currentRevision") == name(update), ""),
    )
    test.expect_green()
    checks.expect_no_terminating_pod(test)
    restarted = before.restarted()
    what = f"only {', '.join(restarts)} has restarted" if restarts else "nothing has restarted"
    test.check(what, restarted == restarts, restarted or "")
