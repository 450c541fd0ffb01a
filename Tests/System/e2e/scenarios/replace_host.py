"""The leader loses power for good. The virtual IP moves, and a spare takes the leader's place while the hub is down."""

import time

from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import control_plane, edge_cluster, health

from .. import checks, etcd, processes
from ..scenario import PROVISIONING, Scenario
from .provision import check_cluster

LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/corbel-controllers"


def run(test: Scenario):
    *hosts, spare = test.start_hosts(4)
    test.create_cluster([control_plane(hosts, spares=[spare.name], replaceFailedHosts=True)])
    check_cannot_shrink(test, hosts)
    leader = expect_leader(test, hosts)
    others = [host for host in hosts if host is not leader]
    before = processes.Snapshot(others)

    test.say(f"{leader.name} loses power")
    leader.cut_power()
    start = time.monotonic()
    expect_leader(test, others)
    test.say(f"the API responds at its virtual IP again after {time.monotonic() - start:.0f} s")
    test.expect(f"the cluster reports {leader.name} as unreachable, and keeps it", lambda: is_missed(test, leader))
    checks.expect_web(test, others)

    # Hub and site each wait five minutes. The site starts later, when the node stops being Ready.
    test.expect(f"the hub shows {leader.name} as unreachable", lambda: is_unreachable(test, leader), PROVISIONING)
    test.lab.hub.kill()
    test.check("the hub is killed before the site chooses the spare", spare.name not in test.host_machines())
    members = [*others, spare]
    test.expect(f"the site replaces {leader.name} with {spare.name}", lambda: has_nodes(test, members), PROVISIONING)
    etcd.expect_members(test, members)

    test.say("the hub is back")
    test.lab.hub.start()
    test.expect_green(checks.names(members))
    machines = sorted(test.host_machines())
    test.check(f"the site has no HostMachine for {leader.name}", machines == checks.names(members), machines)
    expect_leader(test, members)
    checks.check_untouched(test, " and ".join(checks.names(others)), before)
    check_cluster(test, members)


def check_cannot_shrink(test: Scenario, hosts: list[Host]):
    spec = test.lab.cluster()["spec"]
    for count, rule in [(2, "a control plane has 1, 3 or 5 hosts"), (1, "must be 3 or more")]:
        smaller = documents([edge_cluster([control_plane(hosts[:count])])])
        result = test.lab.hub.attempt("apply", "--no-wait", "-f", "-", input=smaller)
        checks.check_refused(test, f"the control plane cannot shrink to {count}", result, rule)
    test.check("the cluster's spec is unchanged", test.lab.cluster()["spec"] == spec)


def expect_leader(test: Scenario, hosts: list[Host]) -> Host:
    """Returns the one of `hosts` that has the lease and the virtual IP, through which the lease is read."""
    holders = []

    def has_both():
        holders[:] = checks.virtual_ip_holders(hosts)
        leader = test.lab.site.get(LEASE, timeout=2)["spec"].get("holderIdentity")
        return checks.names(holders) == [leader], f"lease: {leader}, address: {holders}"

    test.expect("the site's leader, and no other host, has the virtual IP and responds at it", has_both)
    return holders[0]


def has_nodes(test: Scenario, hosts: list[Host]):
    nodes = {name(node): is_ready(node) for node in test.lab.nodes()}
    return nodes == dict.fromkeys(checks.names(hosts), True), nodes


def is_missed(test: Scenario, host: Host):
    cluster = test.lab.cluster()
    messages = [reason["message"] for reason in field(cluster, "status", "health", "reasons", default=[])]
    is_reported = health(cluster).startswith("Yellow") and f"{host.name} is unreachable" in messages
    return is_reported and host.name in cluster["status"]["members"], health(cluster)


def is_unreachable(test: Scenario, host: Host):
    conditions = checks.edge_host(test, host)["status"]["conditions"]
    [reachable] = [condition for condition in conditions if condition["type"] == "Reachable"]
    return reachable["status"] == "False", reachable.get("message", "")
