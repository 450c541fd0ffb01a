"""A site of one host goes from Kubernetes 1.31 to 1.34 with one approval."""

from corbel_dev.lab import programs, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER

from ..scenario import Scenario
from .provision import check_cluster

IS_SMALL = True
ON_REQUEST = True
KUBERNETES = "1.31.4"
KUBERNETES_IMAGES = ["1.32.2", programs.KUBERNETES, programs.NEXT_KUBERNETES]
TITLES = [f"Kubernetes {version}" for version in KUBERNETES_IMAGES]


def run(test: Scenario):
    hosts, hub = test.provision(1), test.lab.hub
    *between, target = map(systems.kubernetes, KUBERNETES_IMAGES)
    change = test.lab.kubernetes_change(target)
    refusal = hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change)).stderr
    test.check("the plan names the missing images", "for 1.32, 1.33; `corbel profile upgrade lab`" in refusal, refusal)
    for image in between:
        hub.publish(image)
    test.say("\n" + hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change)).stdout)
    update = test.propose(change)
    titles = [step["title"] for step in update["spec"]["plan"]["steps"]]
    test.check("with them, it has a step for each minor version", titles == TITLES, titles)

    approval = hub.attempt("approve", name(update), "--downtime", "--timeout", "15m")
    test.say("\n" + approval.stdout)
    test.require("one command follows all steps", approval.returncode == 0, approval.stderr[-2000:])
    updates = test.lab.updates()
    phases = [field(update, "status", "phase") for update in updates]
    test.check("each has completed", phases == ["Completed"] * len(TITLES), phases)
    first, *later = [update["spec"]["approval"]["by"] for update in updates]
    test.check("each names the approver", set(later) == {f"{first} (with an earlier step)"}, later)
    test.expect_green()
    check_cluster(test, hosts, target.version)
