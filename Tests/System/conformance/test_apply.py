"""`kubectl apply` on the client side and on the server side, `diff`, and kustomizations."""

import json

import pytest

from corbel_dev.lab.shell import PROJECT

from .objects import config_map, host, machine_deployment

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def test_client_side(kubectl):
    assert kubectl.apply(config_map("site", {"a": "1", "b": "2"})) == "configmap/site created\n"
    kubectl("patch", "configmap", "site", "-p", '{"data": {"theirs": "3"}}')
    assert kubectl.apply(config_map("site", {"a": "1", "b": "2"})) == "configmap/site unchanged\n"
    assert kubectl.apply(config_map("site", {"a": "9"})) == "configmap/site configured\n"
    found = kubectl.json("get", "configmap", "site")
    assert found["data"] == {"a": "9", "theirs": "3"}, "removed keys are deleted; other writers' keys stay"
    assert json.loads(found["metadata"]["annotations"][LAST_APPLIED])["data"] == {"a": "9"}


def test_client_side_custom_resource(kubectl):
    first = machine_deployment("pool", replicas=1)
    first["spec"]["paused"] = True
    kubectl.apply(first)
    output = kubectl.apply(machine_deployment("pool", replicas=3))
    assert output == "machinedeployment.cluster.x-k8s.io/pool configured\n"
    spec = kubectl.json("get", "machinedeployment", "pool")["spec"]
    assert spec["replicas"] == 3 and "paused" not in spec


def test_last_applied(kubectl):
    kubectl.apply(config_map("site", {"a": "1"}))
    assert 'a: "1"' in kubectl("apply", "view-last-applied", "configmap/site")
    kubectl("apply", "set-last-applied", "-f", "-", stdin=config_map("site", {"a": "2"}))
    assert 'a: "2"' in kubectl("apply", "view-last-applied", "configmap/site")


def test_pruning(new_kubectl):
    mine = {"part-of": "site"}
    options = ["--prune", "-l", "part-of=site", "--prune-allowlist=core/v1/ConfigMap"]
    new_kubectl.apply(config_map("keep", {}, labels=mine), config_map("drop", {}, labels=mine), config_map("other", {}))
    output = new_kubectl.apply(config_map("keep", {}, labels=mine), options=options)
    assert "configmap/drop pruned\n" in output
    assert new_kubectl("get", "configmaps", "-o", "name") == "configmap/keep\nconfigmap/other\n"


def test_server_side(kubectl):
    assert kubectl.apply(host("edge"), options=["--server-side"]) == "edgehost.corbel.dev/edge serverside-applied\n"
    before = kubectl.json("get", "edgehost", "edge")["metadata"]["resourceVersion"]
    kubectl.apply(host("edge"), options=["--server-side"])
    after = kubectl.json("get", "edgehost", "edge")["metadata"]["resourceVersion"]
    assert before == after, "a no-op apply does not write"


def test_conflicts_name_the_other_manager(new_kubectl):
    new_kubectl.apply(config_map("site", {"a": "1"}), options=["--server-side", "--field-manager=ada"])
    other = ["apply", "--server-side", "--field-manager=bob", "-f", "-"]
    error = new_kubectl.fails(*other, stdin=config_map("site", {"a": "2"}))
    assert 'Apply failed with 1 conflict: conflict with "ada": .data.a\n' in error
    new_kubectl(*other, "--force-conflicts", stdin=config_map("site", {"a": "2"}))
    assert new_kubectl.json("get", "configmap", "site")["data"] == {"a": "2"}


def test_from_client_side_to_server_side(new_kubectl):
    new_kubectl.apply(config_map("site", {"a": "1", "b": "1"}))
    new_kubectl.apply(config_map("site", {"a": "2"}), options=["--server-side"])
    found = new_kubectl.json("get", "configmap", "site", "--show-managed-fields")
    assert found["data"] == {"a": "2"}
    managers = {entry["manager"] for entry in found["metadata"]["managedFields"]}
    assert managers == {"kubectl", "kubectl-last-applied"}, "the second keeps the annotation for older clients"


def test_the_examples(kubectl):
    examples = PROJECT / "examples"
    # A dry run, because the hub would contact the registries.
    files = ["-f", examples / "packs", "-f", examples / "profiles"]
    output = kubectl("apply", "--server-side", "--dry-run=server", *files)
    objects = sum(path.read_text().count("\nkind: ") for folder in files[1::2] for path in folder.glob("*.yaml"))
    assert output.count("(server dry run)") == objects


def test_dry_runs(kubectl):
    kubectl.apply(config_map("site", {"a": "1"}))
    for options in [["--dry-run=server"], ["--dry-run=server", "--server-side", "--force-conflicts"]]:
        output = kubectl.apply(config_map("site", {"a": "2"}), config_map("new", {}), options=options)
        assert output.count("(server dry run)") == 2
        assert kubectl("get", "configmaps", "-o", "jsonpath={.items[*].data.a}") == "1"


def test_diff(kubectl):
    kubectl.apply(config_map("site", {"a": "1"}))
    assert kubectl("diff", "-f", "-", stdin=config_map("site", {"a": "1"})) == ""
    changed = ["diff", "-f", "-"]
    assert kubectl.fails(*changed, stdin=config_map("site", {"a": "2"})) in ["", "exit status 1\n"]
    assert kubectl("get", "configmap", "site", "-o", "jsonpath={.data.a}") == "1"


@pytest.fixture
def kustomization(tmp_path):
    (tmp_path / "host.yaml").write_text(json.dumps(host("edge")))
    (tmp_path / "kustomization.yaml").write_text(
        json.dumps(
            {
                "namePrefix": "north-",
                "commonLabels": {"site": "north"},
                "resources": ["host.yaml"],
                "configMapGenerator": [{"name": "settings", "literals": ["a=1"]}],
            }
        )
    )
    return tmp_path


def test_kustomizations(kubectl, kustomization):
    output = kubectl("apply", "-k", kustomization)
    assert "edgehost.corbel.dev/north-edge created" in output and "configmap/north-settings-" in output
    names = kubectl("get", "configmaps,edgehosts", "-l", "site=north", "-o", "name").split()
    assert len(names) == 2
    assert kubectl("get", "-k", kustomization, "-o", "name").split() == names
    kubectl("delete", "-k", kustomization)
    assert kubectl("get", "configmaps,edgehosts", "-o", "name") == ""
