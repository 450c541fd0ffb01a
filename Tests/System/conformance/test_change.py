"""`kubectl edit`, `patch`, `replace`, `label`, `annotate` and `scale`."""

import stat

import pytest

from .objects import config_map, host, machine_deployment


@pytest.fixture
def populated(kubectl):
    kubectl.apply(config_map("site", {"a": "1", "b": "2"}), host("edge"), machine_deployment("pool", replicas=1))
    return kubectl


@pytest.fixture
def editor(tmp_path):
    """Creates editors that apply a sed expression to the file."""

    def make(expression: str) -> str:
        script = tmp_path / "editor"
        script.write_text(f"#!/bin/sh\nexec sed -i '{expression}' \"$1\"\n")
        script.chmod(script.stat().st_mode | stat.S_IXUSR)
        return str(script)

    return make


def test_edit(populated, editor):
    editing = populated.with_env(EDITOR=editor('s/a: "1"/a: "5"/'))
    assert editing("edit", "configmap", "site") == "configmap/site edited\n"
    assert populated.json("get", "configmap", "site")["data"] == {"a": "5", "b": "2"}
    assert editing.warns("edit", "configmap", "site") == "Edit cancelled, no changes made.\n"
    editing = populated.with_env(EDITOR=editor("s/approved: false/approved: true/"))
    assert editing("edit", "edgehost", "edge") == "edgehost.corbel.dev/edge edited\n"
    assert populated.json("get", "edgehost", "edge")["spec"]["approved"] is True


def test_edit_that_the_server_refuses(populated, editor):
    error = populated.with_env(EDITOR=editor("s/clusterName: nowhere/clusterName: else/")).fails(
        "edit", "machinedeployment", "pool"
    )
    assert 'machinedeployments.cluster.x-k8s.io "pool" is invalid' in error


@pytest.mark.parametrize(
    "kind, patch, expected",
    [
        ("strategic", '{"data": {"a": null, "c": "3"}}', {"b": "2", "c": "3"}),
        ("strategic", '{"data": {"$patch": "replace", "c": "3"}}', {"c": "3"}),
        ("merge", '{"data": {"a": null, "c": "3"}}', {"b": "2", "c": "3"}),
        (
            "json",
            '[{"op": "test", "path": "/data/a", "value": "1"}, {"op": "move", "from": "/data/a", "path": "/data/c"}]',
            {"b": "2", "c": "1"},
        ),
    ],
)
def test_patch(populated, kind, patch, expected):
    assert populated("patch", "configmap", "site", "--type", kind, "-p", patch) == "configmap/site patched\n"
    assert populated.json("get", "configmap", "site")["data"] == expected
    assert populated("patch", "configmap", "site", "-p", "{}") == "configmap/site patched (no change)\n"


def test_patches_that_are_refused(populated):
    wrong = '[{"op": "test", "path": "/data/a", "value": "9"}]'
    assert "The request is invalid" in populated.fails("patch", "configmap", "site", "--type=json", "-p", wrong)
    error = populated.fails("patch", "edgehost", "edge", "--type=strategic", "-p", '{"spec": {"approved": true}}')
    assert "application/strategic-merge-patch+json" in error or "UnsupportedMediaType" in error
    error = populated.fails("patch", "edgehost", "edge", "--type=merge", "-p", '{"spec": {"approved": "perhaps"}}')
    assert "spec.approved: Invalid value" in error


def test_the_status_is_updated_separately(new_kubectl):
    new_kubectl.apply(host("edge"))
    patch = '{"spec": {"maintenance": true}, "status": {"agentVersion": "1.0.0"}}'
    new_kubectl("patch", "edgehost", "edge", "--type=merge", "-p", patch)
    found = new_kubectl.json("get", "edgehost", "edge")
    assert found["spec"]["maintenance"] is True and "status" not in found
    patch = patch.replace("true", "false")
    new_kubectl("patch", "edgehost", "edge", "--subresource=status", "--type=merge", "-p", patch)
    found = new_kubectl.json("get", "edgehost", "edge")
    assert found["spec"]["maintenance"] is True and found["status"] == {"agentVersion": "1.0.0"}
    assert found["metadata"]["generation"] == 2, "a status update does not change the generation"


def test_replace(populated):
    old = populated.json("get", "configmap", "site")
    assert populated("replace", "-f", "-", stdin=old | {"data": {"c": "3"}}) == "configmap/site replaced\n"
    assert populated.json("get", "configmap", "site")["data"] == {"c": "3"}
    error = populated.fails("replace", "-f", "-", stdin=old)
    assert "(Conflict)" in error and "the object has been modified" in error
    assert "(NotFound)" in populated.fails("replace", "-f", "-", stdin=config_map("new", {}))
    populated("replace", "--force", "-f", "-", stdin=config_map("site", {"d": "4"}))
    new = populated.json("get", "configmap", "site")
    assert new["data"] == {"d": "4"} and new["metadata"]["uid"] != old["metadata"]["uid"]


def test_immutable_maps(populated):
    populated("patch", "configmap", "site", "-p", '{"immutable": true}')
    error = populated.fails("patch", "configmap", "site", "-p", '{"data": {"a": "9"}}')
    assert "data: Forbidden: field is immutable when `immutable` is set" in error


@pytest.mark.parametrize("verb, field", [("label", "labels"), ("annotate", "annotations")])
def test_labels_and_annotations(populated, verb, field):
    def values(name):
        found = populated.json("get", "configmap", name)["metadata"].get(field, {})
        return {key: value for key, value in found.items() if "last-applied" not in key}

    populated("create", "configmap", "other")
    populated(verb, "configmap", "site", "tier=edge", "owner=ada")
    assert values("site") == {"tier": "edge", "owner": "ada"}
    assert "--overwrite is false" in populated.fails(verb, "configmap", "site", "tier=core")
    populated(verb, "configmap", "site", "tier=core", "owner-", "--overwrite")
    populated(verb, "configmaps", "--all", "seen=yes")
    assert values("site") == {"tier": "core", "seen": "yes"} and values("other") == {"seen": "yes"}
    stale = populated.fails(verb, "configmap", "site", "late=yes", "--resource-version=1")
    assert "the object has been modified" in stale


def test_scale(populated):
    pool = ["scale", "machinedeployment", "pool"]
    assert populated(*pool, "--replicas=3") == "machinedeployment.cluster.x-k8s.io/pool scaled\n"
    assert populated.json("get", "machinedeployment", "pool")["spec"]["replicas"] == 3
    assert "Expected replicas to be 7, was 3" in populated.fails(*pool, "--current-replicas=7", "--replicas=4").replace(
        "expected replicas", "Expected replicas"
    )
    assert populated.json("get", "machinedeployment", "pool")["spec"]["replicas"] == 3
    assert "could not find the requested resource" in populated.fails("scale", "configmap", "site", "--replicas=2")
