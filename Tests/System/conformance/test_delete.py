"""`kubectl delete`, and its effects on dependents, finalizers and namespaces."""

import time

import pytest

from .objects import config_map


@pytest.fixture
def with_dependent(kubectl):
    """An owner and its dependent."""
    kubectl.apply(config_map("owner", {}))
    uid = kubectl.json("get", "configmap", "owner")["metadata"]["uid"]
    reference = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "owner",
        "uid": uid,
        "controller": True,
        "blockOwnerDeletion": True,
    }
    kubectl.apply(config_map("child", {}, ownerReferences=[reference]))
    return kubectl


def test_selected(kubectl):
    kubectl.apply(*[config_map(name, {}, labels={"old": str(name != "c")}) for name in "abc"])
    kubectl("delete", "configmaps", "-l", "old=True")
    assert kubectl("get", "configmaps", "-o", "name") == "configmap/c\n"
    assert "(NotFound)" in kubectl.fails("delete", "configmap", "a")
    kubectl("delete", "configmap", "a", "--ignore-not-found")
    assert "(server dry run)" in kubectl("delete", "configmap", "c", "--dry-run=server")
    kubectl("delete", "configmaps", "--all", "--now")
    assert kubectl("get", "configmaps", "-o", "name") == ""


@pytest.mark.parametrize("cascade", ["background", "foreground"])
def test_dependents_are_deleted(with_dependent, cascade):
    with_dependent("delete", "configmap", "owner", f"--cascade={cascade}")
    # In the foreground, dependents go before their owner; in the background, some time later.
    # `kubectl wait --for=delete` of version 1.20 fails if the object is gone already.
    deadline = time.monotonic() + (30 if cascade == "background" else 0)
    while left := with_dependent("get", "configmaps", "-o", "name"):
        assert time.monotonic() < deadline, left


def test_dependents_stay(with_dependent):
    with_dependent("delete", "configmap", "owner", "--cascade=orphan")
    assert "ownerReferences" not in with_dependent.json("get", "configmap", "child")["metadata"]


def test_waits_for_finalizers(kubectl):
    kubectl.apply(config_map("held", {}, finalizers=["example.com/hold"]))
    with kubectl.follow("delete", "configmap", "held") as deletion:
        assert deletion.line().startswith('configmap "held" deleted')
        assert kubectl.json("get", "configmap", "held")["metadata"]["deletionTimestamp"]
        assert deletion.is_running, "it waits until the object has gone"
        kubectl("patch", "configmap", "held", "--type=merge", "-p", '{"metadata": {"finalizers": null}}')
        assert deletion.wait() == 0
    assert kubectl("get", "configmaps", "-o", "name") == ""


def test_deleting_a_namespace_deletes_its_objects(kubectl):
    kubectl("create", "namespace", f"{kubectl.namespace}-more")
    more = kubectl.within(f"{kubectl.namespace}-more")
    more.apply(config_map("held", {}, finalizers=["example.com/hold"]), config_map("free", {}))
    more("delete", "namespace", more.namespace, "--wait=false")
    more("wait", "--for=delete", "configmap/free", "--timeout=30s")
    assert more.json("get", "namespace", more.namespace)["status"]["phase"] == "Terminating"
    assert "because it is being terminated" in more.fails("create", "configmap", "late")
    more("patch", "configmap", "held", "--type=merge", "-p", '{"metadata": {"finalizers": null}}')
    more("wait", "--for=delete", f"namespace/{more.namespace}", "--timeout=30s")
    assert "(NotFound)" in more.fails("get", "namespace", more.namespace)
