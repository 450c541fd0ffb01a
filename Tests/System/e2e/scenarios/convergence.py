"""A cluster that is updated from A to B equals one that is created with B, and after a revert it equals A again."""

import json
import re
import shutil
from pathlib import Path

from corbel_dev.lab.lab import CLUSTER, CORBEL_API, PROFILE
from corbel_dev.lab.network import HUB_ADDRESS

from .. import checks, cluster_state
from ..cluster_state import State
from ..scenario import Scenario
from . import revert, site_properties

IS_SMALL = True
SETTINGS = Path(__file__).parents[1] / "convergence.yaml"
VERSION = "1.0.1"
LAYERS = ["os", "k8s"]


def run(test: Scenario):
    # The catalogue lists the scenarios before any package is installed.
    import yaml

    lab = test.lab
    settings = yaml.safe_load(SETTINGS.read_text())
    proxy = {"httpProxy": f"http://{HUB_ADDRESS}:{site_properties.PROXY_PORT}", "credentialsFrom": {"name": "proxy"}}
    settings["site"] |= {"proxy": proxy, "caCertificates": [lab.hub.ca.read_text()]}
    check_coverage(test, settings)
    lab.hub.apply(site_properties.secret())
    with site_properties.proxy(test):
        created = create(test)
        profile, cluster = lab.change(VERSION, **{key: {"values": json.dumps(settings[key])} for key in LAYERS})
        cluster["spec"]["site"] = settings["site"]
        test.roll_out(test.propose([profile, cluster]), "--downtime")
        updated = settled(test)
        names = updated["host-1: the certificate for kube-apiserver"]
        test.check("the API server's certificate has the new name", "api.shop.example" in names)
        revert.revert(test, "--downtime")
        check_equal(test, "the reverted cluster equals the one that was created with A", created, settled(test))
        discard(test)
        new = create(test, profiles=[{"name": PROFILE, "version": VERSION}], site=settings["site"])
        check_equal(test, "the updated cluster equals one that is created with B", new, updated)
        edit_patch(test, settings)


def edit_patch(test: Scenario, settings: dict):
    """Changes only a file of the OS layer, and nothing in `cluster.config`."""
    values = {key: json.dumps(settings[key]).replace("minReadySeconds: 2", "minReadySeconds: 3") for key in LAYERS}
    profile, cluster = test.lab.change("1.0.2", **{key: {"values": text} for key, text in values.items()})
    cluster["spec"]["site"] = settings["site"]
    test.roll_out(test.propose([profile, cluster]), "--downtime")
    spec = test.lab.site.get("/apis/apps/v1/namespaces/kube-system/deployments/coredns")["spec"]
    test.check("an edited patch of kubeadm takes effect", spec["minReadySeconds"] == 3)


def create(test: Scenario, **fields) -> State:
    control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]), **fields)
    return settled(test)


def settled(test: Scenario) -> State:
    test.expect_green()
    checks.expect_no_terminating_pod(test)
    return cluster_state.of(test.lab)


def check_equal(test: Scenario, what: str, expected: State, found: State):
    difference = cluster_state.difference(expected, found)
    test.check(what, not difference, difference or f"{len(found)} files, programs and objects")


def discard(test: Scenario):
    """Deletes the cluster and its hosts, so that new machines can have their names and addresses."""
    lab = test.lab
    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--timeout", "6m")
    lab.site = None
    for host in lab.hosts.values():
        host.cut_power()
        lab.hub.api.kubectl("delete", "edgehost", host.name)
        shutil.rmtree(host.directory)
    lab.hosts.clear()


def check_coverage(test: Scenario, settings: dict):
    """Compares the settings with the fields that kubeadm, the cloud-config parser and the API report."""
    hub = test.lab.hub
    [schema] = [text for pack in hub.api.items(f"{CORBEL_API}/packs") if (text := pack["spec"].get("programSchema"))]
    (document := test.lab.directory / "unknown.yaml").write_text("#cloud-config\nstages: {boot: [{unknown: 1}]}\n")
    error = hub.attempt("image", "user-data", document, "--out", document.with_suffix(".iso")).stderr
    accepted = json.loads(schema)["documents"] | {
        "step": dict.fromkeys(re.search("supported here: (.*)", error)[1].split(", ")),
        "site": dict.fromkeys(re.findall(r"(?m)^  (\w+)\t", hub.api.kubectl("explain", "edgehost.spec.site"))),
    }
    given = settings["k8s"]["cluster"]["config"] | {
        "step": settings["os"]["stages"]["boot"][0],
        "site": settings["site"],
    }
    excused = " ".join(settings["uncovered"].values()).split()
    missing = [path for path in unset(accepted, given) if not any(f".{keys}." in f"{path}." for keys in excused)]
    test.check("each field is set, or listed with a reason", all(accepted.values()) and not missing, missing or "")


def unset(fields: dict, given: dict, path: str = ""):
    for key, kind in fields.items():
        if isinstance(kind, dict) and "*" not in kind:
            yield from unset(kind, given.get(key, {}), f"{path}.{key}")
        elif key not in given:
            yield f"{path}.{key}"
