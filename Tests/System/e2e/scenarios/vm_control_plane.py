"""A virtual machine installs from an ISO, becomes a cluster on cgroup v2, and commits a new OS image. It needs QEMU."""

from corbel_dev.lab import systems

from .. import emulated
from ..scenario import PROVISIONING, ROLLOUT, Scenario

REAL_PERIODS = True
# It needs an idle machine.
ON_REQUEST = True
SYSTEMS = [emulated.OLD, emulated.NEW]
# An emulated kube-apiserver needs more than the usual four minutes to start, and then responds too slowly for leases.
NO_ELECTION = {"extraArgs": [{"name": "leader-elect", "value": "false"}]}
LONG_TIMEOUTS = {
    "initConfiguration": {"timeouts": {"controlPlaneComponentHealthCheck": "14m", "kubernetesAPICall": "5m"}},
    "clusterConfiguration": {"controllerManager": NO_ELECTION, "scheduler": NO_ELECTION},
}


def run(test: Scenario):
    lab, (old, new) = test.lab, (systems.system(**each) for each in SYSTEMS)
    lab.hub.publish(old)
    with emulated.machine(lab, old, installs=True) as console:
        test.expect("the machine installs and registers", lambda: (bool(lab.registered_hosts()), ""), PROVISIONING)
        pool = {"name": "control-plane", "role": "control-plane", "hosts": [emulated.NAME], "taints": []}
        emulated.create_cluster(lab, old, [pool], LONG_TIMEOUTS)
        test.expect_green([emulated.NAME], 2 * ROLLOUT)
        metrics = lab.site.kubectl("get", "--raw", f"/api/v1/nodes/{emulated.NAME}/proxy/metrics")
        test.check("kubelet uses cgroup v2", "kubelet_cgroup_version 2" in metrics.splitlines())

        test.roll_out(test.propose(lab.system_change(new)), "--downtime")
        test.expect_green([emulated.NAME], ROLLOUT)
        emulated.check_upgraded(test, console, new)
