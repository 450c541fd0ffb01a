"""A cluster is restored after two of its three hosts are lost, and then on a new host after all are lost."""

from corbel_dev.lab.api import name
from corbel_dev.lab.host import Host

from .. import checks, etcd, recovery
from ..scenario import PROVISIONING, Scenario


def run(test: Scenario):
    # The host that has created the cluster is among the lost ones.
    *lost, survivor = hosts = test.provision()
    uid = recovery.create_application(test)
    snapshot = recovery.take_snapshot(test)
    test.lab.site.kubectl("-n", recovery.NAMESPACE, "delete", "configmap", "prices")
    cut_power(test, lost)
    restore = recovery.start(test, snapshot, "--lost", ",".join(checks.names(lost)))
    recovery.expect_completed(test, restore, uid)
    expect_alone(test, survivor)

    test.say("the lost hosts return, with a quorum of the former etcd, while the hub is down")
    test.lab.hub.kill()
    for host in lost:
        host.power_on()
    for host in lost:
        checks.expect_reset(test, host)
    test.lab.hub.start()
    test.expect_green(seconds=PROVISIONING)
    etcd.expect_members(test, hosts)
    for host in hosts:
        test.expect(
            f"the API server of {host.name} serves the restored data",
            lambda: (test.lab.site.get(recovery.PRICES, server=f"{host.address}:6443")["metadata"]["uid"] == uid, ""),
        )

    cut_power(test, hosts)
    [new] = test.start_hosts(1)
    restore = recovery.start(
        test, snapshot, "--replace", f"{survivor.name}={new.name}", "--lost", ",".join(checks.names(lost))
    )
    recovery.expect_completed(test, restore, uid)
    expect_alone(test, new)


def cut_power(test: Scenario, hosts: list[Host]):
    test.say(f"{', '.join(checks.names(hosts))} lose power")
    for host in hosts:
        host.cut_power()


def expect_alone(test: Scenario, host: Host):
    """Expects that nothing of the lost hosts is left in the cluster, and that the host runs the workloads."""

    def is_alone():
        pods = test.lab.site.items("/api/v1/pods")
        found = {name(node) for node in test.lab.nodes()} | {pod["spec"].get("nodeName", host.name) for pod in pods}
        return found == {host.name}, sorted(found)

    test.expect(f"the cluster has the Node and the pods of {host.name}, and no others", is_alone)
    policy = test.lab.site.get("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/corbel.nodes")
    managers = [entry["manager"] for entry in policy["metadata"].get("managedFields", [])]
    test.check("the site's leader has taken over the policy for kubelets", "corbel-agent" in managers, managers)
    etcd.expect_members(test, [host])
    checks.expect_web(test, [host])
