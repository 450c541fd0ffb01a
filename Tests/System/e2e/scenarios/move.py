"""A cluster moves to a second hub and back. No container restarts, and a host that misses the move follows later."""

import shutil

from corbel_dev.lab.api import field, name
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import CLUSTER, CORBEL_API

from .. import checks, processes
from ..scenario import Scenario
from .revoke import MACHINES, Thief, expect_refused
from .site_operations import HOST_CERTIFICATE, HOST_KEY

IS_SMALL = True


def run(test: Scenario):
    first = test.lab.hub
    directory = test.lab.directory / "second"
    directory.mkdir()
    second = Hub(directory, first.port + 1)
    try:
        there_and_back(test, first, second)
    finally:
        test.lab.hub = first
        second.kill()
        shutil.rmtree(second.data / "registry", ignore_errors=True)


def there_and_back(test: Scenario, first: Hub, second: Hub):
    lab = test.lab
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    checks.expect_spread(test)
    former = Thief(test, control, "former", worker.run("cat", HOST_CERTIFICATE) + "\n" + worker.run("cat", HOST_KEY))
    machine = f"{MACHINES}/{CLUSTER}-{worker.name}"
    test.check("the site admits a certificate of the first hub", "spec" in former.read(machine))
    second.start()
    revision, pods, before = lab.cluster()["status"]["currentRevision"], containers(test), processes.Snapshot(hosts)

    test.say(f"to the second hub, while the agent of {worker.name} is stopped")
    worker.run("systemctl", "stop", "corbel-agent")
    move(test, first, second, "--no-wait")
    expect_followed(test, control)
    abort = first.attempt("cluster", "move", CLUSTER, "--abort")
    checks.check_refused(test, "it is too late to abort", abort, "committed")
    test.say("the first hub is off, so only the site can tell the worker")
    first.kill()
    worker.run("systemctl", "start", "corbel-agent")
    expect_followed(test, worker)
    test.expect_green()
    expect_revision(test, revision)

    expect_refused(test, "the CA of the first hub admits nobody any more", lambda: former.read(machine), "logged in")

    test.say("back to the first hub, which still has what the cluster has left there")
    first.start()
    move(test, second, first)
    test.expect_green()
    expect_revision(test, revision)
    left = [name(item) for kind in ["edgeclusters", "edgehosts"] for item in second.api.items(f"{CORBEL_API}/{kind}")]
    test.check("the second hub has neither the cluster nor its hosts", not left, left or "")
    test.check("no container has restarted", containers(test) == pods, containers(test) ^ pods or "")
    test.check("only the agents have restarted", before.restarted() == {"corbel-agent"}, before.restarted())

    test.say("the site accepts the revisions of its hub")
    test.roll_out(test.propose(lab.change("1.0.1", web={"values": "greeting: Back again"})))


def move(test: Scenario, source: Hub, target: Hub, *options: str):
    command = ["cluster", "move", CLUSTER, "--to-kubeconfig", target.kubeconfig, "--timeout", "4m"]
    test.expect("a dry run passes", lambda: (True, source.corbel(*command, "--dry-run")))
    result = source.attempt(*command, *options)
    test.require("the cluster moves", result.returncode == 0, result.stdout or result.stderr)
    test.lab.hub = target


def containers(test: Scenario) -> set[tuple[str, str]]:
    return {
        (name(pod), status.get("containerID"))
        for pod in test.lab.site.items("/api/v1/pods")
        for status in field(pod, "status", "containerStatuses", default=[])
    }


def expect_followed(test: Scenario, host):
    test.expect(
        f"{host.name} follows",
        lambda: (
            any(
                (condition["type"], condition["status"]) == ("Reachable", "True")
                for condition in field(checks.edge_host(test, host), "status", "conditions", default=[])
            ),
            "",
        ),
    )


def expect_revision(test: Scenario, revision: str):
    latest = test.lab.cluster()["status"]["latestRevision"]
    test.check("the hub wants the same revision, and no update", latest == revision and not test.lab.updates(), latest)
