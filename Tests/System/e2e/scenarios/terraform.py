"""OpenTofu creates a token, a profile and a cluster of one host, uses its kubeconfig, and destroys it all."""

import os

from corbel_dev.lab import programs
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, PROFILE, control_plane, edge_cluster
from corbel_dev.lab.tofu import Tofu

from ..scenario import PROVISIONING, Scenario

IS_SMALL = True
ON_REQUEST = True


def run(test: Scenario):
    lab, hub = test.lab, test.lab.hub
    tofu = Tofu(lab.directory / "fleet", f"{programs.kubernetes(programs.KUBERNETES)}:{os.environ['PATH']}")
    modules = {"token": tofu.module("registration-token", spec={"expires": "2100-01-01T00:00:00Z", "maxUses": 1})}
    outputs = {"token": {"value": "${module.token.token}", "sensitive": True}}
    tofu.configure(hub.kubeconfig, module=modules, output=outputs)
    tofu.apply()
    host = lab.add_host(token=tofu("output", "-raw", "token"))
    test.expect("a host registers with OpenTofu's token", lambda: (host.name in lab.registered_hosts(), ""))

    profile = hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"] | {"profileName": "shop"}
    cluster = edge_cluster([control_plane([host])], profiles=["${module.profile.reference}"])["spec"]
    modules |= {
        "profile": tofu.module("profile", name=f"shop-{FIRST_VERSION}", spec=profile),
        "cluster": tofu.module("cluster", name=CLUSTER, spec=cluster),
        "wait": tofu.module("wait", cluster="${module.cluster.id}", kubeconfig=str(hub.kubeconfig)),
    }
    tofu.configure(hub.kubeconfig, module=modules, output=outputs)
    test.say("OpenTofu creates the cluster, and waits for it")
    tofu.apply(timeout=PROVISIONING)
    conditions = {item["type"]: item["status"] for item in field(lab.cluster(), "status", "conditions", default=[])}
    test.check("the cluster is ready when the apply ends", conditions.get("Ready") == "True", conditions)

    lab.connect()
    use_site(test)
    test.expect_green()
    changes = tofu.plan()
    test.check("the plan is empty after the pivot", not changes, changes)

    test.say("OpenTofu destroys the cluster")
    tofu.apply("-destroy", timeout=PROVISIONING)
    left = hub.api.kubectl("get", "edgeclusters,clusterprofiles,registrationtokens", "-o", "name").split()
    test.check("only the lab's profile is left", left == [f"clusterprofile.corbel.dev/{PROFILE}-{FIRST_VERSION}"], left)


def use_site(test: Scenario):
    tofu = Tofu(test.lab.directory / "workloads")
    greeting = {"metadata": {"name": "greeting"}, "data": {"from": "OpenTofu"}}
    tofu.configure(test.lab.site.kubeconfig, resource={"kubernetes_config_map_v1": {"greeting": greeting}})
    tofu.apply()
    found = test.lab.site.get("/api/v1/namespaces/default/configmaps/greeting")["data"]
    test.check("a second configuration writes to the site with its kubeconfig", found == greeting["data"], found)
