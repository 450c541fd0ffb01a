"""A crash, a missing image, a pod that does not fit and a hook that hangs each halt their update, and say why."""

import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import FIRST_VERSION, control_plane, edge_cluster

from .. import checks
from ..scenario import ROLLOUT, Scenario

IS_SMALL = True
POLICY = {"layerTimeout": "45s", "settleTime": "20s"}
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


def run(test: Scenario):
    hosts = test.start_hosts(1)
    test.create_cluster([control_plane(hosts)], update=POLICY)
    lab = test.lab

    test.say("a pod that crashes a few seconds after each start")
    update = propose(test, "1.0.1", deployment("sleep 5; echo the drawer is stuck; exit 3"))
    shown = lab.hub.attempt("approve", name(update), "--no-wait").stderr
    test.check("the approval waits for the rehearsal", "forecast" in test.current(update)["spec"], shown)
    test.check("it shows the new object", "the drawer is stuck" in shown and "runs the new image" in shown)
    expect_halt(test, update, "has exited with code 3", "Last log lines of till", "the drawer is stuck")
    test.revert()
    test.expect("no update is open", lambda: (not field(lab.cluster(), "status", "openUpdates"), ""))
    test.expect_green()

    test.say("from now on, the site reverts failed layers by itself")
    lab.hub.apply(edge_cluster([control_plane(hosts)], update=POLICY | {"revertLayers": True}))
    for version, title, manifest, causes in [
        ("1.0.2", "an image that does not exist", deployment(image=f"{NGINX_IMAGE}-gone"), ["cannot get its image"]),
        (
            "1.0.3",
            "a pod that does not fit",
            deployment(resources={"requests": {"cpu": "500"}}),
            ["fits on no node", "Insufficient cpu"],
        ),
    ]:
        test.say(title)
        update = propose(test, version, manifest)
        test.approve(update)
        expect_halt(test, update, *causes, "the site has returned to the layers of")
        test.expect("the failed workload is gone", lambda: (not lab.site.items(DEPLOYMENTS), ""))

    test.say("a hook that hangs")
    update = propose(test, "1.0.4", hook())
    test.approve(update)
    expect_halt(test, update, "has not finished within 45s", "waiting for the database")
    test.check("no revert interrupts it", not field(test.current(update), "status", "layers", "reverted"))

    test.say("a workload that works")
    update = propose(test, "1.0.5", deployment())
    test.roll_out(update)
    test.check("the update has waited for it to settle", field(test.current(update), "status", "layers", "readySince"))
    test.expect_green()
    checks.expect_web(test, hosts)

    test.say("that update is reverted")
    test.revert()
    version = lab.cluster()["spec"]["profiles"][0]["version"]
    test.check("the revert passes over the updates that have halted", version == FIRST_VERSION, version)
    test.expect("the workload is gone", lambda: (not lab.site.items(DEPLOYMENTS), ""))
    test.expect_green()


def propose(test: Scenario, version: str, manifest: dict) -> dict:
    """Returns the update that gives the profile a layer with one object."""
    profile, cluster = test.lab.change(version)
    layer = {"name": "till", "type": "addon", "manifests": [{"name": "till", "content": json.dumps(manifest)}]}
    profile["spec"]["layers"] = [other for other in profile["spec"]["layers"] if other["name"] != "till"] + [layer]
    return test.propose([profile, cluster])


def expect_halt(test: Scenario, update: dict, *causes: str):
    test.expect_phase(update, "Halted", ROLLOUT)
    status = test.lab.hub.attempt("rollout", "status", name(update))
    text = " ".join((status.stdout + status.stderr).split())
    test.check(
        "`corbel rollout status` fails, and names the cause",
        status.returncode == 1 and all(cause in text for cause in causes),
        status.stdout + status.stderr,
    )


def pod(script: str, **container) -> dict:
    main = {"name": "till", "image": NGINX_IMAGE, "command": ["sh", "-c", script]} | container
    return {"metadata": {"labels": {"app": "till"}}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [main]}}


def deployment(script: str = "sleep 86400", **container) -> dict:
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "till", "namespace": "default"},
        "spec": {"selector": {"matchLabels": {"app": "till"}}, "template": pod(script, **container)},
    }


def hook() -> dict:
    template = pod("echo waiting for the database; sleep 86400")
    template["spec"]["restartPolicy"] = "Never"
    annotations = {"helm.sh/hook": "pre-install,pre-upgrade"}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "spec": {"template": template},
        "metadata": {"name": "migrate", "namespace": "default", "annotations": annotations},
    }
