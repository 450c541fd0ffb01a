"""A pool gets its own OS image, stages, and settings of kubelet and containerd. The control plane is not disturbed."""

import json

from corbel_dev.lab import systems
from corbel_dev.lab.api import name
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER, edge_cluster

from .. import checks, processes
from ..scenario import NEXT_SYSTEM, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]
CONTAINERD = "/etc/containerd/config.toml"
# A socket shows that the running containerd has read the setting.
SOCKET = "/run/containerd/pool.sock"
COMMAND = f"grep -q {SOCKET} {CONTAINERD} || (echo '[debug]'; echo 'address = \"{SOCKET}\"') >> {CONTAINERD}"
STAGES = {"initramfs": [{"name": "containerd", "commands": [COMMAND]}]}


def run(test: Scenario):
    control, worker = test.start_hosts(2)
    lab = test.lab

    def pools(**values: str) -> list[dict]:
        return checks.pools(control, [worker], layers=[{"name": key, "values": text} for key, text in values.items()])

    def expect_settings(pods: int, has_socket: bool):
        def capacities():
            found = {name(node): int(node["status"]["capacity"]["pods"]) for node in lab.nodes()}
            return found == {control.name: 110, worker.name: pods}, found

        test.expect(f"only the worker has room for {pods} pods", capacities)
        sockets = ["pool.sock" in host.run("ls", "/run/containerd") for host in [control, worker]]
        test.check("each containerd has the settings of its pool", sockets == [False, has_socket], sockets)

    test.say("a worker joins with the settings of its pool")
    test.create_cluster(pools(k8s=max_pods(50)))
    expect_settings(50, has_socket=False)
    checks.expect_spread(test)
    release = worker.run("cat", "/usr/lib/os-release")
    before = processes.Snapshot([control])

    wide = edge_cluster(pools(k8s="cluster: {config: {kubeProxyConfiguration: {mode: ipvs}}}"))
    plan = lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents([wide]))
    output = plan.stdout + plan.stderr
    test.check("a setting of the whole cluster is refused", plan.returncode == 1 and "cannot differ" in output, output)

    test.say("the pool changes")
    system = systems.system(**NEXT_SYSTEM)
    lab.hub.publish(system)
    image = {"uri": f"system:{system.version}@sha256:{system.digest}"}
    values = json.dumps({"options": {"system": image}, "stages": STAGES}, indent=1)
    update = test.propose([edge_cluster(pools(os=values, k8s=max_pods(60)))])
    impacts = [host["impact"] for host in update["spec"]["plan"]["hosts"]]
    test.check("the plan repaves only the worker", impacts == ["NoOp", "Repave"], impacts)
    ending = test.expect_forecast(update)["ending"]
    test.check("the rehearsal completes", ending == "Completes", ending)
    test.roll_out(update)
    test.expect_system([worker], system, "B")
    expect_settings(60, has_socket=True)
    test.expect_green()

    test.say("the change is reverted")
    test.expect_phase(test.revert())
    expect_settings(50, has_socket=False)
    test.check("the worker has the cluster's OS image again", worker.run("cat", "/usr/lib/os-release") == release)
    test.expect_green()
    checks.check_untouched(test, control.name, before)


def max_pods(count: int) -> str:
    return f"cluster:\n  config:\n    kubeletConfiguration:\n      maxPods: {count}\n"
