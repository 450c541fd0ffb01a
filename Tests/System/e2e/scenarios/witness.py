"""Two servers and a witness keep every acknowledged write when any one of them is lost, and upgrade Kubernetes."""

import contextlib
import itertools

from corbel_dev.lab import programs, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import control_plane
from corbel_dev.lab.shell import LabError

from .. import checks, etcd, processes
from ..scenario import Scenario

KUBERNETES_IMAGES = [programs.NEXT_KUBERNETES]


def run(test: Scenario):
    lab = test.lab
    # First in its pool and by its name, where it would otherwise start the cluster and be upgraded first.
    witness, *servers = hosts = test.start_hosts(3)
    test.create_cluster([control_plane(hosts, witness=witness.name)])
    expect_roles(test, witness, servers)

    numbers, acknowledged = itertools.count(), set()

    def write():
        title = f"write-{next(numbers)}"
        with contextlib.suppress(LabError):
            lab.site.kubectl("create", "configmap", title, "--request-timeout=3s")
            acknowledged.add(title)

    def lose(host):
        test.say(f"{host.name} loses its power")
        host.cut_power()
        count = len(acknowledged)
        test.expect("the other two accept writes", lambda: (len(acknowledged) > count + 5, ""))
        host.power_on()
        test.expect("it is back", lambda: (any(p.program == "etcd" for p in processes.running(host)), ""))
        etcd.expect_members(test, hosts)
        if host is not witness:
            test.expect("its API server too", lambda: (lab.site.get("/version", server=f"{host.address}:6443"), ""))

    checks.expect_spread(test)
    with checks.sampling(write):
        with checks.losing_leader(test, servers) as leader:
            lose(leader)
            checks.expect_rejoined(test, [leader])
        for host in hosts:
            if host is not leader:
                lose(host)
    lost = acknowledged - {name(item) for item in lab.site.items("/api/v1/namespaces/default/configmaps")}
    test.check("no acknowledged write is lost", not lost, lost or f"{len(acknowledged)} writes")
    test.expect_green()

    update = test.propose(lab.kubernetes_change(systems.kubernetes(programs.NEXT_KUBERNETES)))
    test.check("the witness is upgraded last", update["spec"]["plan"]["hosts"][-1]["name"] == witness.name)
    test.roll_out(update)
    test.expect_green()
    expect_roles(test, witness, servers)
    pods = lab.site.items("/api/v1/namespaces/kube-system/pods?labelSelector=component%3Detcd")
    images = {pod["spec"]["containers"][0]["image"] for pod in pods}
    kubelets = {field(node, "status", "nodeInfo", "kubeletVersion") for node in lab.nodes()}
    test.check(
        "all three have the new kubelet, and the same etcd",
        kubelets == {f"v{programs.NEXT_KUBERNETES}"} and len(images) == 1 and len(pods) == 3,
        [kubelets, images],
    )


def expect_roles(test: Scenario, witness, servers):
    def runs_only_etcd():
        pods = test.lab.site.items(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{witness.name}")
        own = [name(pod) for pod in pods if pod["metadata"]["ownerReferences"][0]["kind"] != "DaemonSet"]
        return own == [f"etcd-{witness.name}"], own

    test.expect("apart from DaemonSets, the witness runs only etcd", runs_only_etcd)
    etcd.expect_members(test, [witness, *servers])
    endpoints = field(test.lab.cluster(), "status", "site", "endpoints")
    test.check(
        "only the servers have API servers", endpoints == [f"{host.address}:6443" for host in servers], endpoints
    )
    test.check("the witness does not hold the virtual IP", not checks.virtual_ip_holders([witness]))
