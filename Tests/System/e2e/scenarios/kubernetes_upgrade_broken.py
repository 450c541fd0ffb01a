"""The next kubelet does not start on a worker. It rolls back without a reboot, and a later attempt succeeds."""

from corbel_dev.lab import programs, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import CLUSTER

from .. import checks, processes
from ..scenario import ROLLOUT, Scenario
from .kubernetes_upgrade import expect_containerd

IS_SMALL = True
OLD, NEW = programs.KUBERNETES, programs.NEXT_KUBERNETES
KUBERNETES_IMAGES = [NEW]
STARTS_WITH_OS_RUNTIME = True
DROP_IN = "/etc/systemd/system/kubelet.service.d/broken.conf"
REFUSE_NEW = f"[Service]\nExecStartPre=/bin/sh -c '! kubelet --version | grep -F {NEW}'\n"


def run(test: Scenario):
    control, worker = hosts = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]), update={"validateTimeout": "1m"})
    worker.run("sh", "-c", 'mkdir -p "${1%/*}" && printf %s "$2" > "$1"', "sh", DROP_IN, REFUSE_NEW)
    boots = [checks.boot_id(host) for host in hosts]
    update = test.propose(test.lab.kubernetes_change(systems.kubernetes(NEW)))

    test.approve(update, "--downtime")
    test.expect_phase(update, "Halted")
    phases = checks.host_phases(test.current(update))
    test.check(f"{worker.name} has rolled back", phases == {control.name: "Done", worker.name: "Reverted"}, phases)
    expect_versions(test, {control.name: NEW, worker.name: OLD})
    expect_containerd(test, {control.name: 2, worker.name: 1})

    def has_one_proxy():
        proxies = [process for process in processes.running(worker) if process.program == "kube-proxy"]
        return len(proxies) == 1, proxies

    test.expect(f"the pods of {worker.name} run again, each once", has_one_proxy)

    worker.run("rm", DROP_IN)
    test.lab.hub.corbel("rollout", "resume", CLUSTER, "--no-wait")
    expect_versions(test, {control.name: NEW, worker.name: NEW})
    expect_containerd(test, {control.name: 2, worker.name: 2})
    test.expect_phase(update)
    test.check("no host has rebooted", [checks.boot_id(host) for host in hosts] == boots)


def expect_versions(test: Scenario, versions: dict[str, str]):
    def runs():
        found = {name(node): field(node, "status", "nodeInfo", "kubeletVersion")[1:] for node in test.lab.nodes()}
        return found == versions, found

    test.expect(f"the kubelets have the versions {versions}", runs, ROLLOUT)
