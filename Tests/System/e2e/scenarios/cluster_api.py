"""Cluster API's own CRDs accept a site's objects, the site works with them, and `clusterctl` describes it."""

import json
import re
import subprocess
from contextlib import ExitStack, suppress
from functools import partial
from http.client import HTTPException

from corbel_dev.lab import programs
from corbel_dev.lab.api import name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, SITE_NAMESPACE, control_plane, edge_cluster
from corbel_dev.lab.shell import run as execute

from .. import checks
from ..scenario import PROVISIONING, Scenario

ON_REQUEST = True
IS_SMALL = True
GROUP = "cluster.x-k8s.io"
VERSION = "v1beta2"
RESOURCES = ["clusters", "machinedeployments", "machinehealthchecks", "machines", "machinesets"]
# Upstream's schemas are also served in this group, so that they judge objects which they have not pruned before.
OTHER_GROUP = "upstream.example.com"
# These kinds share the schema of their status with others, and never have these fields.
UNUSED_FIELDS = r"Machine(Set|Deployment)\.status\.versions|MachineSet\.status\.phase"


def blocker() -> str:
    return "" if programs.CONTENT else "needs `CONTENT=DIR`"


def prepare(_):
    programs.content("cluster-api/clusterctl")


def run(test: Scenario):
    lab = test.lab
    hosts = control, worker = test.start_hosts(2)
    test.create_cluster([control_plane([control])])
    seen = {}

    def record(resource: str):
        with suppress(OSError, HTTPException), lab.site.watch(f"/apis/{GROUP}/{VERSION}/{resource}", 5) as objects:
            for item in objects:
                seen[resource, item["metadata"].get("resourceVersion")] = item

    with ExitStack() as stack:
        for resource in RESOURCES:
            stack.enter_context(checks.sampling(partial(record, resource), interval=0.1))
        scale(test, control, [worker])
        check_clusterctl(test, hosts)
        scale(test, control, [])
    check_objects(test, [item for item in seen.values() if item["kind"] != "Status"])
    check_fields(test)
    pool = {"apiVersion": f"{GROUP}/{VERSION}", "kind": "MachinePool", "metadata": {"name": "spot"}}
    test.check("the site refuses a MachinePool", "Corbel has no MachinePools" in str(errors(test, [pool])))

    test.say("upstream's CRDs replace Corbel's")
    for resource in RESOURCES:
        lab.site.kubectl("replace", "-f-", input=json.dumps(definition(test, resource)))
    checks.expect_free(test, [worker])
    scale(test, control, [worker])
    check_clusterctl(test, hosts)
    served = lab.site.get(f"/apis/{GROUP}")["versions"]
    test.check("the site has kept upstream's CRDs", len(served) > 1, [item["version"] for item in served])


def scale(test: Scenario, control: Host, workers: list[Host]):
    # Only such a pool has a MachineHealthCheck.
    test.lab.hub.apply(edge_cluster(checks.pools(control, workers, replaceFailedHosts=True)))
    test.expect_green(checks.names([control, *workers]), PROVISIONING)


def definition(test: Scenario, resource: str) -> dict:
    file = programs.content(f"cluster-api/crds/{GROUP}_{resource}.yaml")
    return json.loads(test.lab.site.kubectl("create", "--dry-run=client", "--output=json", "-f", file))


def check_objects(test: Scenario, objects: list[dict]):
    site = test.lab.site
    for resource in RESOURCES:
        other = definition(test, resource)
        other["metadata"] = {"name": f"{resource}.{OTHER_GROUP}"}
        other["spec"]["group"] = OTHER_GROUP
        # Without the subresource, a request to create an object validates its status too.
        other["spec"]["versions"] = [item | {"subresources": {}} for item in other["spec"]["versions"]]
        site.kubectl("create", "-f-", input=json.dumps(other))
        site.kubectl("wait", "--for=condition=Established", f"crd/{name(other)}")

    copies = [item | {"apiVersion": f"{OTHER_GROUP}/{VERSION}", "metadata": {"name": name(item)}} for item in objects]
    kinds = {item["kind"] for item in copies}
    test.check("the site has had objects of each kind", len(kinds) == len(RESOURCES), sorted(kinds))
    refusal = errors(test, [copies[0] | {"status": {"corbel": True}}])
    test.check("upstream's CRDs refuse an unknown field of the status", "status.corbel" in str(refusal), refusal)
    found = errors(test, copies)
    test.check(f"they accept all {len(copies)} versions of the site's objects", not found, "\n".join(found))


def errors(test: Scenario, objects: list[dict]) -> list[str]:
    """Returns why the site would not create these objects."""
    kubectl = [programs.kubernetes() / "kubectl", "--kubeconfig", test.lab.site.kubeconfig]
    command = [*kubectl, "create", "--dry-run=server", "--validate=strict", "-f-"]
    result = subprocess.run(command, input="\n".join(map(json.dumps, objects)), capture_output=True, text=True)
    return sorted(set(result.stderr.splitlines()))


def check_fields(test: Scenario):
    """Covers the fields that no object of this run has had. Upstream's CRDs would drop those that they lack."""
    own = set()
    for resource in RESOURCES:
        served = test.lab.site.get(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{resource}.{GROUP}")
        own |= fields(served) - fields(definition(test, resource))
    own = {path for path in own if not re.match(UNUSED_FIELDS, path)}
    test.check("Corbel's CRDs have no field that upstream's lack", not own, "\n".join(sorted(own)))


def fields(definition: dict) -> set[str]:
    def below(schema: dict, path: str) -> set[str]:
        members = schema.get("items", schema).get("properties", {}).items()
        return {path}.union(*(below(member, f"{path}.{key}") for key, member in members))

    [version] = [item for item in definition["spec"]["versions"] if item["name"] == VERSION]
    return below(version["schema"]["openAPIV3Schema"], definition["spec"]["names"]["kind"])


def check_clusterctl(test: Scenario, hosts: list[Host]):
    command = [programs.content("cluster-api/clusterctl"), "describe", "cluster", CLUSTER, "--grouping=false"]
    environment = {"HOME": str(test.lab.directory), "CLUSTERCTL_DISABLE_VERSIONCHECK": "true"}
    tree = execute(
        *command, "--show-templates", "-n", SITE_NAMESPACE, "--kubeconfig", test.lab.site.kubeconfig, env=environment
    )
    test.say(f"\n{tree}")
    rows = [line for line in tree.splitlines() if "─Machine/" in line]
    holds = len(rows) == len(hosts) and all("True" in row for row in rows) and "MachineDeployment/" in tree
    test.check("`clusterctl describe cluster` shows each host as a ready Machine", holds)
