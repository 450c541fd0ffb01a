"""The examples with Helm and Kustomize, and what can be checked of Argo CD's and Crossplane's without running them."""

import json
import os
import re
import shutil
from functools import reduce

import pytest
import yaml

from corbel_dev.lab.shell import PROJECT, run

EXAMPLES = PROJECT / "examples"
KINDS = "edgeclusters,clusterprofiles,packs"


def read(name: str) -> list[dict]:
    return list(yaml.safe_load_all((EXAMPLES / name).read_text()))


@pytest.fixture
def site(tmp_path):
    """A copy of the examples without PackRegistries, which the hub would contact."""
    copy = shutil.copytree(EXAMPLES, tmp_path / "examples", ignore=shutil.ignore_patterns("terraform"))
    (copy / "packs/registries.yaml").write_text("")
    return copy


def wait_until_in_use(kubectl):
    finalizer = "--for=jsonpath={.metadata.finalizers[0]}=corbel.dev/used-by-cluster"
    kubectl("wait", finalizer, "clusterprofile/infrastructure")
    assert len(kubectl("get", KINDS, "-o", "name").split()) == 5


def test_kustomize(new_kubectl, site):
    new_kubectl("apply", "--server-side", "-k", site)
    wait_until_in_use(new_kubectl)
    assert new_kubectl("diff", "--server-side", "-k", site) == ""
    new_kubectl("delete", "-k", site)
    assert new_kubectl("get", KINDS, "-o", "name") == ""


def test_helm(hub, new_kubectl, namespace, site, tmp_path):
    def helm(*words):
        environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "KUBECONFIG": str(hub.kubeconfig)}
        run("helm", "--namespace", namespace, *words, env=environment, timeout=120)

    chart = tmp_path / "chart"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("{apiVersion: v2, name: site, version: 1.0.0}")
    # In a template, Helm would try to expand Corbel's macros.
    (chart / "templates/site.yaml").write_text('{{ .Files.Get "site.yaml" }}')
    objects = new_kubectl("kustomize", site)
    for address in ["192.0.2.120", "192.0.2.130"]:
        (chart / "site.yaml").write_text(objects.replace("192.0.2.120", address))
        helm("upgrade", "--install", "site", chart)
        assert address in new_kubectl("get", "edgecluster", "shop-1", "-o", "jsonpath={.spec.variables}")
    wait_until_in_use(new_kubectl)
    helm("uninstall", "site", "--wait")
    assert new_kubectl("get", KINDS, "-o", "name") == ""


@pytest.fixture
def argocd_health(tmp_path):
    program = os.environ.get("ARGOCD")
    assert program, "ARGOCD must be the path of Argo CD's command line; `make conformance` sets it"

    def health(cluster: dict) -> str:
        (tmp_path / "cluster.json").write_text(json.dumps(cluster))
        output = run(
            program,
            "admin",
            "settings",
            "resource-overrides",
            "health",
            tmp_path / "cluster.json",
            "--argocd-cm-path",
            EXAMPLES / "argocd/settings.yaml",
            env={"HOME": str(tmp_path)},
            timeout=60,
        )
        return re.search(r"STATUS: (\w+)", output)[1]

    return health


def test_argocd_with_the_hubs_status(argocd_health, new_kubectl):
    assert argocd_health(new_kubectl.json("create", "-f", EXAMPLES / "site.yaml")) == "Progressing"
    # Its profiles are missing.
    assert argocd_health(new_kubectl.json("wait", "--for=condition=Stalled", "edgecluster/shop-1")) == "Degraded"


@pytest.mark.parametrize(
    "generation, conditions, expected",
    [
        (1, {"Ready": "True", "UpToDate": "False"}, "Healthy"),
        (2, {"Ready": "True"}, "Progressing"),
        (1, {"Ready": "True", "Reconciling": "True"}, "Progressing"),
        (1, {"Ready": "True", "Stalled": "True"}, "Degraded"),
        (1, {"Ready": "Unknown"}, "Progressing"),
    ],
)
def test_argocd_with_a_made_up_status(argocd_health, generation, conditions, expected):
    [cluster] = read("site.yaml")
    cluster["metadata"]["generation"] = generation
    items = [{"type": name, "status": status} for name, status in conditions.items()]
    assert argocd_health(cluster | {"status": {"observedGeneration": 1, "conditions": items}}) == expected


@pytest.mark.parametrize(
    "phase, expected",
    [
        ("Progressing", "Progressing"),
        ("PendingApproval", "Suspended"),
        ("Halted", "Degraded"),
        ("Completed", "Healthy"),
    ],
)
def test_argocd_with_a_fleet_rollout(argocd_health, phase, expected):
    assert (
        argocd_health(
            {
                "apiVersion": "corbel.dev/v1alpha1",
                "kind": "FleetRollout",
                "metadata": {"name": "a", "generation": 1},
                "status": {"observedGeneration": 1, "phase": phase},
            }
        )
        == expected
    )


def test_crossplanes_patches_describe_the_site():
    """Crossplane does not run: the test copies the fields itself."""
    [shop], [site] = read("crossplane/shop.yaml"), read("site.yaml")
    [resource] = read("crossplane/composition.yaml")[-1]["spec"]["pipeline"][0]["input"]["resources"]
    for patch in resource["patches"]:
        *parents, last = re.findall(r"\w+", patch["toFieldPath"])
        target = resource["base"]
        for key in parents:
            target = target[int(key)] if key.isdigit() else target.setdefault(key, {})
        target[last] = reduce(dict.get, patch["fromFieldPath"].split("."), shop)
    site["metadata"]["namespace"] = "default"
    assert resource["base"]["spec"]["forProvider"]["manifest"] == site
