"""Without its hub, a site fences a hung host through Redfish, and switches a spare on. A person confirms another."""

import base64
import json

from corbel_dev.lab import network
from corbel_dev.lab.api import field, is_ready
from corbel_dev.lab.bmc import Controllers
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import CLUSTER, SITE_API, control_plane, edge_cluster, pool

from .. import checks, exposure
from ..scenario import PROVISIONING, Scenario
from .autoscale import autoscaled, fill, nodes_of, waits

TAINT = "node.kubernetes.io/out-of-service"


def run(test: Scenario):
    lab, hub = test.lab, test.lab.hub
    control, first, second, spare = test.start_hosts(4)
    switched = []

    def switch(name: str, system: dict):
        host, is_on = lab.hosts[name], system["power_state"] == "On"
        if host.has_power != is_on:
            if host is first:
                switched.append((name, is_on, is_tainted(test, name), placement(test)))
            host.power_on() if is_on else host.cut_power()

    with Controllers(lab.directory / "bmc", [first.name, spare.name], switch, address=network.HUB_ADDRESS) as bmcs:
        attach(test, bmcs, [first, spare])
        pools = [
            control_plane([control]),
            pool("workers", "worker", [first, second], labels={"pool": "workers"}),
            autoscaled("metal", [spare], minReplicas=0, maxReplicas=1),
        ]
        hub.apply(edge_cluster(pools, fencing={"enabled": True, "afterSeconds": 10}))
        test.expect_green(checks.names([control, first, second]), PROVISIONING)
        use_commands(test, bmcs, first, spare)
        start_database(test, first, besides=second)
        stored = hub.api.get(f"/api/v1/namespaces/default/secrets/{bmcs.secret()['metadata']['name']}")
        exposure.check_hidden(test, "the password of the BMCs", [base64.b64decode(stored["data"]["password"])])

        test.say(f"the hub stops, and {first.name} hangs")
        hub.kill()
        network.pull_cable(first.name)
        test.expect(f"the database moves to {second.name}", lambda: (placement(test) == second.name, waits(test)))
        test.expect(f"{first.name} returns, and loses the taint", lambda: is_back(test, first))
        test.check(
            "it was off before it got the taint, and on again only after its pod had left",
            [entry[:3] for entry in switched] == [(first.name, False, False), (first.name, True, True)]
            and switched[0][3] == first.name != switched[1][3],
            switched,
        )

        test.say(f"{second.name}, which has no BMC, loses its power")
        second.cut_power()
        test.expect("the site asks for a person", lambda: ("no BMC" in waits(test), waits(test)))
        test.check("the database stays", placement(test) == second.name and not is_tainted(test, second.name))
        lab.site.kubectl("annotate", "node", second.name, "corbel.dev/powered-off=true")
        test.expect(f"the database moves to {first.name}", lambda: (placement(test) == first.name, waits(test)))
        second.power_on()
        test.expect(f"{second.name} returns, and loses the taint", lambda: is_back(test, second))

        fill(test, "metal", 1)
        test.expect(
            f"the site switches {spare.name} on for a waiting pod",
            lambda: (nodes_of(test, "metal") == [spare.name], waits(test)),
            PROVISIONING,
        )
        hub.start()
        test.expect_green()


def attach(test: Scenario, bmcs: Controllers, hosts: list):
    test.lab.hub.apply(bmcs.secret())
    for host in hosts:
        patch = json.dumps({"spec": {"bmc": bmcs.spec(host.name)}})
        test.lab.hub.api.kubectl("patch", "edgehost", host.name, "--type=merge", "--patch", patch)


def use_commands(test: Scenario, bmcs: Controllers, member, spare):
    hub = test.lab.hub
    test.check(
        "`corbel host power` reads the state",
        hub.corbel("host", "power", member.name, "status") == f"{member.name} is On\n",
    )
    checks.check_refused(
        test, "it keeps a running member on", hub.attempt("host", "power", member.name, "off"), "corbel host maintain"
    )
    hub.apply(bmcs.secret("wrong"))
    checks.check_refused(
        test,
        "it names a wrong password",
        hub.attempt("host", "power", spare.name, "off"),
        "refuses the user or password",
    )
    hub.apply(bmcs.secret())
    hub.corbel("host", "power", spare.name, "off")
    test.require("it switches the spare off", not spare.has_power)


def start_database(test: Scenario, host, besides):
    """Kubernetes never replaces the pod of a StatefulSet on an unreachable node by itself."""
    kubectl, labels = test.lab.site.kubectl, {"app": "database"}
    pod = {
        "nodeSelector": {"pool": "workers"},
        "terminationGracePeriodSeconds": 1,
        "containers": [{"name": "database", "image": NGINX_IMAGE, "command": ["sleep", "86400"]}],
    }
    kubectl("cordon", besides.name)
    kubectl(
        "create",
        "-f",
        "-",
        input=json.dumps(
            {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet",
                "metadata": {"name": "database"},
                "spec": {
                    "serviceName": "database",
                    "selector": {"matchLabels": labels},
                    "template": {"metadata": {"labels": labels}, "spec": pod},
                },
            }
        ),
    )
    test.expect(f"a StatefulSet runs on {host.name}", lambda: (placement(test) == host.name, ""))
    kubectl("uncordon", besides.name)


def placement(test: Scenario) -> str | None:
    pods = test.lab.site.items("/api/v1/namespaces/default/pods?labelSelector=app%3Ddatabase")
    return field(pods[0], "spec", "nodeName") if pods else None


def is_tainted(test: Scenario, name: str) -> bool:
    taints = field(test.lab.site.get(f"/api/v1/nodes/{name}"), "spec", "taints", default=[])
    return any(taint["key"] == TAINT for taint in taints)


def is_back(test: Scenario, host):
    node = test.lab.site.get(f"/api/v1/nodes/{host.name}")
    fences = field(test.lab.site.get(f"{SITE_API}/edgeclusters/{CLUSTER}"), "status", "fences")
    is_clean = not is_tainted(test, host.name) and "corbel.dev/powered-off" not in node["metadata"]["annotations"]
    return is_ready(node) and is_clean and not fences, fences or ""
