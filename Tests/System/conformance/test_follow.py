"""`kubectl get --watch`, `wait` and `events`."""

import json
import re

import pytest

from .objects import config_map, host

CONDITION = {"type": "Fine", "reason": "Test", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}


def set_condition(kubectl, name: str, status: str):
    """Writes a condition into a host's status with raw requests, since Debian's kubectl has no --subresource."""
    path = f"/apis/corbel.dev/v1alpha1/namespaces/{kubectl.namespace}/edgehosts/{name}/status"
    found = json.loads(kubectl("get", "--raw", path))
    found["status"] = {"conditions": [CONDITION | {"status": status}]}
    kubectl("replace", "--raw", path, "-f", "-", stdin=json.dumps(found))


def test_watch(kubectl):
    kubectl.apply(config_map("one", {}))
    with kubectl.follow("get", "configmaps", "--watch", "--output-watch-events") as watch:
        assert watch.line().split() == ["EVENT", "NAME", "DATA", "AGE"]
        assert watch.line().split()[:2] == ["ADDED", "one"]
        kubectl.apply(config_map("two", {}))
        assert watch.line().split()[:2] == ["ADDED", "two"]
        kubectl("label", "configmap", "one", "seen=yes")
        assert watch.line().split()[:2] == ["MODIFIED", "one"]
        kubectl("delete", "configmap", "two")
        assert watch.line().split()[:2] == ["DELETED", "two"]


def test_watched_tables(kubectl):
    with kubectl.follow("get", "configmaps", "--watch", "-l", "shown=yes") as watch:
        kubectl.apply(config_map("hidden", {}), config_map("shown", {"a": "1"}, labels={"shown": "yes"}))
        assert watch.line().split() == ["NAME", "DATA", "AGE"]
        assert watch.line().split()[:2] == ["shown", "1"]


def test_wait_for_a_condition(kubectl):
    kubectl.apply(host("edge"))
    set_condition(kubectl, "edge", "False")
    waiting = ["wait", "edgehost/edge", "--for=condition=Fine"]
    assert "timed out waiting for the condition" in kubectl.fails(*waiting, "--timeout=1s")
    with kubectl.follow(*waiting, "--timeout=60s") as command:
        set_condition(kubectl, "edge", "True")
        assert command.line() == "edgehost.corbel.dev/edge condition met"
        assert command.wait() == 0


def test_wait_for_a_field(new_kubectl):
    new_kubectl.apply(config_map("site", {"phase": "early"}))
    with new_kubectl.follow("wait", "configmap/site", "--for=jsonpath={.data.phase}=late", "--timeout=60s") as command:
        new_kubectl("patch", "configmap", "site", "-p", '{"data": {"phase": "late"}}')
        assert command.line() == "configmap/site condition met"
        assert command.wait() == 0


def test_wait_for_a_creation(new_kubectl):
    with new_kubectl.follow("wait", "configmap/late", "--for=create", "--timeout=60s") as command:
        new_kubectl.apply(config_map("late", {}))
        assert command.line() == "configmap/late condition met"
        assert command.wait() == 0


@pytest.mark.parametrize(
    "field, value",
    [
        ("count", "5.0"),
        ("count", "1e3"),
        ("count", "3000000000"),
        ("eventTime", '"2026-01-01T00:00:00Z"'),
        ("lastTimestamp", '"2026-01-01t00:00:00z"'),
        ("lastTimestamp", '"2026-06-30T23:59:60Z"'),
    ],
)
def test_one_invalid_event_does_not_affect_the_others(new_kubectl, field, value):
    """Go reads numbers and times in only one form, and rejects a whole list that contains another.

    Kubernetes refuses all of these values; converting them to the form that Go reads would do as well.
    """
    involved = {"kind": "ConfigMap", "name": "site", "namespace": new_kubectl.namespace}
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "odd"},
        "involvedObject": involved,
        field: "VALUE",
        "reason": "Smoke",
        "type": "Normal",
        "action": "Sniffing",
        "reportingComponent": "example.com/nose",
        "reportingInstance": "nose-1",
    }
    path = f"/api/v1/namespaces/{new_kubectl.namespace}/events"
    try:
        new_kubectl("create", "--raw", path, "-f", "-", stdin=json.dumps(event).replace('"VALUE"', value))
    except AssertionError as error:
        assert "(BadRequest)" in str(error) or "invalid" in str(error)
    new_kubectl("events")


def test_events(new_kubectl):
    new_kubectl(
        "create",
        "-f",
        "-",
        stdin={
            "apiVersion": "events.k8s.io/v1",
            "kind": "Event",
            "metadata": {"name": "edge.1"},
            "type": "Warning",
            "eventTime": "2026-01-01T00:00:00.000000Z",
            "reason": "Smoke",
            "action": "Sniffing",
            "note": "it smells",
            "reportingController": "example.com/nose",
            "reportingInstance": "nose-1",
            "regarding": {"apiVersion": "v1", "kind": "ConfigMap", "name": "site", "namespace": new_kubectl.namespace},
        },
    )
    for options in [[], ["--for=configmap/site"], ["--types=Warning"]]:
        assert re.search(r"Warning +Smoke +ConfigMap/site +it smells", new_kubectl("events", *options))
    assert "it smells" not in new_kubectl("events", "--types=Normal")
