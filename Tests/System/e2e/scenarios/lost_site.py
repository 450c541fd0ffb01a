"""etcd loses its quorum for good. The site is force-detached, and the cluster is created again and then deleted."""

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, control_plane, edge_cluster

from .. import checks, etcd
from ..scenario import PROVISIONING, Scenario
from .provision import check_cluster


def run(test: Scenario):
    lab = test.lab
    stolen, missing, survivor = test.provision()
    epoch, identity = lab.cluster()["status"]["epoch"], cluster_id(test)
    test.say(f"{stolen.name} and {missing.name} lose power")
    stolen.cut_power()
    missing.cut_power()

    refusal = lab.hub.attempt("cluster", "force-detach", CLUSTER, "--no-wait")
    checks.check_refused(
        test, "`corbel cluster force-detach` refuses while a host is reachable", refusal, survivor.name
    )
    lab.hub.corbel("cluster", "force-detach", CLUSTER, "--force", "--timeout", "1m")
    status = lab.cluster()["status"]
    test.check(
        "with --force, the hub owns the cluster again, at the next epoch",
        status["owner"] != "Site" and status["epoch"] == epoch + 1,
        f"{status['owner']}, epoch {status['epoch']}",
    )
    # The new cluster has another CA.
    lab.site = None
    lab.hub.corbel("host", "revoke", stolen.name)
    hosts = [missing, survivor, *test.start_hosts(1)]
    lab.hub.apply(edge_cluster([control_plane(hosts)]))
    checks.expect_reset(test, survivor)
    test.expect(f"the new cluster waits for {missing.name}, which is not reset", lambda: waits_for(test, missing))

    test.say(f"{missing.name} comes back, with the data of the old cluster")
    missing.power_on()
    test.expect_green(checks.names(hosts), PROVISIONING)
    test.check("the cluster is a new one", cluster_id(test) != identity)
    etcd.expect_members(test, hosts)
    check_cluster(test, hosts)
    checks.expect_free(test, [stolen])

    test.say("the cluster is deleted")
    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--timeout", "10m")
    checks.expect_free(test, hosts)
    for host in hosts:
        checks.expect_reset(test, host)
    test.expect("no host has the virtual IP", lambda: (not checks.virtual_ip_holders(hosts), ""))


def cluster_id(test: Scenario) -> str:
    return test.lab.site.get("/api/v1/namespaces/kube-system")["metadata"]["uid"]


def waits_for(test: Scenario, host: Host):
    cluster = test.lab.cluster()
    messages = checks.waits(cluster, "HostNotReset")
    is_only_one = bool(messages) and all(host.name in message for message in messages)
    return is_only_one and field(cluster, "status", "phase") == "Pending", "; ".join(messages)
