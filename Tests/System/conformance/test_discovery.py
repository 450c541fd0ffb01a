"""What the server reports about itself: kinds, versions, documentation and health."""

import json
import re
import urllib.request

import pytest


def test_api_resources(kubectl):
    resources = kubectl("api-resources", "--no-headers")
    assert re.search(r"^configmaps +cm +(v1 +)?true +ConfigMap$", resources, re.MULTILINE)
    assert re.search(r"^edgehosts +eh +corbel.dev(/v1alpha1)? +true +EdgeHost$", resources, re.MULTILINE)
    names = kubectl("api-resources", "--api-group=rbac.authorization.k8s.io", "--namespaced=false", "-o", "name")
    assert names.split() == ["clusterrolebindings.rbac.authorization.k8s.io", "clusterroles.rbac.authorization.k8s.io"]
    everything = kubectl("api-resources", "--verbs=list,watch,patch,deletecollection", "-o", "name").split()
    assert "secrets" in everything and "selfsubjectaccessreviews.authorization.k8s.io" not in everything


def test_every_kind_can_be_read(kubectl):
    kinds = ",".join(kubectl("api-resources", "--verbs=get,list", "-o", "name").split())
    for verb in ("get", "describe"):
        assert kubectl.namespace in kubectl(verb, kinds, "--all-namespaces")


def test_api_versions(kubectl):
    versions = kubectl("api-versions").split()
    assert {"v1", "corbel.dev/v1alpha1", "cluster.x-k8s.io/v1beta2", "coordination.k8s.io/v1"} <= set(versions)


def test_versions(kubectl):
    server = json.loads(kubectl("version", "-o", "json"))["serverVersion"]
    assert server["major"] == "1" and re.fullmatch(r"v1\.\d+\.\d+.*", server["gitVersion"])


def test_health(kubectl):
    assert kubectl("get", "--raw", "/livez") == "ok"
    checks = kubectl("get", "--raw", "/readyz?verbose").splitlines()
    assert checks[-1] == "readyz check passed" and all(re.match(r"\[\+\]\S+ ok$", check) for check in checks[:-1])


def test_cluster_info(kubectl):
    assert "is running at" in kubectl("cluster-info")
    assert re.search(r"default +kubernetes +ClusterIP", kubectl("get", "all", "--all-namespaces"))


def test_proxy(kubectl):
    """The proxy forwards requests with kubectl's credentials."""
    with kubectl.follow("proxy", "--port=0") as proxy:
        address = proxy.line().removeprefix("Starting to serve on ")
        with urllib.request.urlopen(f"http://{address}/api/v1/namespaces/{kubectl.namespace}") as response:
            assert json.load(response)["metadata"]["name"] == kubectl.namespace


@pytest.mark.parametrize(
    "path, words",
    [
        ("configmap.data", "The entries"),
        ("edgehost.spec.maintenance", "Whether the host is in maintenance"),
        ("machinedeployment.spec.template", "template"),
        ("role.rules.verbs", "<[]string>"),
    ],
)
def test_explain(kubectl, path, words):
    explained = kubectl("explain", path)
    assert words in explained
    assert re.search(r"^KIND: +\w+$", explained, re.MULTILINE)


def test_explain_all_fields(kubectl):
    tree = kubectl("explain", "edgecluster", "--recursive")
    assert re.search(r"^ +metadata\t", tree, re.MULTILINE) and re.search(r"^ +pools\t", tree, re.MULTILINE)
    assert 'field "nothing" does not exist' in kubectl.fails("explain", "configmap.nothing")


def test_explain_supports_either_version_of_openapi(new_kubectl):
    for output in ["plaintext", "plaintext-openapiv2"]:
        assert "left alone" in new_kubectl("explain", "edgehost.spec.maintenance", "--output", output)


def test_corbels_kinds_are_custom_resources(kubectl):
    definition = kubectl.json("get", "customresourcedefinition", "clusters.cluster.x-k8s.io")
    assert definition["metadata"]["labels"]["cluster.x-k8s.io/v1beta2"] == "v1beta2"
    assert [version["name"] for version in definition["spec"]["versions"] if version["storage"]] == ["v1beta2"]
    kubectl("wait", "--for=condition=Established", "crd/edgehosts.corbel.dev", "--timeout=10s")
