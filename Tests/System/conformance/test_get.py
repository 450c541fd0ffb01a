"""`kubectl get` with all output formats, selectors and pages; `describe`."""

import json
import re

import pytest
import yaml

from .objects import config_map, host, machine_deployment


@pytest.fixture
def populated(kubectl):
    kubectl.apply(
        config_map("red", {"n": "2"}, labels={"colour": "red"}),
        config_map("blue", {"n": "1"}, labels={"colour": "blue", "cold": "yes"}),
        host("edge"),
    )
    return kubectl


def lines(output: str) -> list:
    return [line.split() for line in output.splitlines()]


def test_tables(populated):
    table = lines(populated("get", "configmaps"))
    assert table[0] == ["NAME", "DATA", "AGE"]
    assert [row[:2] for row in table[1:]] == [["blue", "1"], ["red", "1"]]
    assert re.fullmatch(r"\d+s", table[1][2])
    assert lines(populated("get", "cm", "--show-labels", "--no-headers"))[1][3] == "colour=red"
    assert lines(populated("get", "cm", "-L", "colour"))[0] == ["NAME", "DATA", "AGE", "COLOUR"]
    assert lines(populated("get", "edgehosts"))[0][:3] == ["NAME", "STATE", "REACHABLE"]
    assert "AGENT" in lines(populated("get", "eh", "-o", "wide"))[0]


def test_outputs(populated):
    red = populated.json("get", "configmap", "red")
    assert (red["kind"], red["apiVersion"], red["data"]) == ("ConfigMap", "v1", {"n": "2"})
    assert yaml.safe_load(populated("get", "configmap/red", "-o", "yaml")) == red
    assert populated("get", "cm", "-o", "name") == "configmap/blue\nconfigmap/red\n"
    assert populated("get", "cm", "-o", "jsonpath={.items[*].data.n}") == "1 2"
    assert populated("get", "cm", "red", "-o", "go-template={{.data.n}}") == "2"
    columns = populated("get", "cm", "-o", "custom-columns=WHO:.metadata.name,N:.data.n", "--sort-by=.data.n")
    assert lines(columns) == [["WHO", "N"], ["blue", "1"], ["red", "2"]]
    assert lines(populated("get", "cm", "--sort-by=.metadata.labels.colour"))[1][0] == "blue"


def test_several_kinds(populated):
    everything = populated.json("get", "configmaps,edgehosts")
    assert [item["kind"] for item in everything["items"]] == ["ConfigMap", "ConfigMap", "EdgeHost"]
    names = populated("get", "configmap/red", "edgehost/edge", "-o", "name")
    assert names == "configmap/red\nedgehost.corbel.dev/edge\n"
    assert populated("get", "edgehosts.v1alpha1.corbel.dev", "-o", "name") == "edgehost.corbel.dev/edge\n"


@pytest.mark.parametrize(
    "selector, expected",
    [
        ("colour=red", "red"),
        ("colour!=red", "blue"),
        ("colour in (red,green)", "red"),
        ("!cold", "red"),
        ("cold,colour notin (red)", "blue"),
    ],
)
def test_label_selectors(populated, selector, expected):
    assert populated("get", "cm", "-l", selector, "-o", "name") == f"configmap/{expected}\n"


def test_field_selectors(populated):
    assert populated("get", "cm", "--field-selector=metadata.name=red", "-o", "name") == "configmap/red\n"
    error = populated.fails("get", "cm", "--field-selector=data.n=1")
    assert "field label not supported: data.n" in error


def test_all_namespaces(populated):
    rows = lines(populated("get", "configmaps", "-A", "--field-selector", f"metadata.namespace={populated.namespace}"))
    assert rows[0][:2] == ["NAMESPACE", "NAME"]
    assert [row[:2] for row in rows[1:]] == [[populated.namespace, "blue"], [populated.namespace, "red"]]


def test_missing_objects(populated):
    assert populated.fails("get", "cm", "green") == 'Error from server (NotFound): configmaps "green" not found\n'
    assert populated("get", "cm", "green", "--ignore-not-found") == ""
    assert populated.fails("get", "widgets") == 'error: the server doesn\'t have a resource type "widgets"\n'
    assert populated.warns("get", "secrets") == f"No resources found in {populated.namespace} namespace.\n"


def test_pages(kubectl):
    kubectl.apply(*[config_map(f"page-{number}", {}) for number in range(7)])
    assert len(kubectl("get", "cm", "--chunk-size=3", "-o", "name").splitlines()) == 7
    assert len(lines(kubectl("get", "cm", "--chunk-size=3"))) == 8
    page = json.loads(kubectl("get", "--raw", f"/api/v1/namespaces/{kubectl.namespace}/configmaps?limit=3"))
    assert len(page["items"]) == 3 and page["metadata"]["remainingItemCount"] == 4 and page["metadata"]["continue"]


def test_subresources(new_kubectl):
    new_kubectl.apply(machine_deployment("pool", replicas=2))
    scale = new_kubectl.json("get", "machinedeployment", "pool", "--subresource=scale")
    assert (scale["kind"], scale["spec"]) == ("Scale", {"replicas": 2})
    status = new_kubectl.json("get", "machinedeployment", "pool", "--subresource=status")
    assert status["kind"] == "MachineDeployment"


def test_describe(populated):
    described = populated("describe", "configmap", "red")
    assert re.search(r"^Name: +red$", described, re.MULTILINE) and "n:\n----\n2\n" in described
    described = populated("describe", "edgehost", "edge")
    assert re.search(r"^API Version: +corbel.dev/v1alpha1$", described, re.MULTILINE)
    assert re.search(r"^Status: +Active$", populated("describe", "namespace", populated.namespace), re.MULTILINE)
    populated("create", "secret", "generic", "login", "--from-literal=password=hidden")
    described = populated("describe", "secret", "login")
    assert "password:  6 bytes" in described and "hidden" not in described


def test_describe_shows_events(kubectl):
    kubectl.apply(host("edge"))
    uid = kubectl.json("get", "edgehost", "edge")["metadata"]["uid"]
    involved = {
        "apiVersion": "corbel.dev/v1alpha1",
        "kind": "EdgeHost",
        "name": "edge",
        "namespace": kubectl.namespace,
        "uid": uid,
    }
    kubectl(
        "create",
        "-f",
        "-",
        stdin={
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": "edge.1"},
            "involvedObject": involved,
            "type": "Warning",
            "reason": "Smoke",
            "message": "it smells",
            "count": 1,
            "source": {"component": "nose"},
            "firstTimestamp": "2026-01-01T00:00:00Z",
            "lastTimestamp": "2026-01-01T00:00:00Z",
        },
    )
    assert re.search(r"Warning +Smoke +\S+ +nose +it smells", kubectl("describe", "edgehost", "edge"))
    table = kubectl("get", "events", "--field-selector", f"involvedObject.uid={uid}")
    assert re.search(r"^LAST SEEN +TYPE +REASON +OBJECT +MESSAGE$", table, re.MULTILINE)
    assert re.search(r"^\S+ +Warning +Smoke +edgehost/edge +it smells$", table, re.MULTILINE)
    wide = kubectl("get", "events", "-o", "wide")
    assert re.search(r"OBJECT +SUBOBJECT +SOURCE +MESSAGE +FIRST SEEN +COUNT +NAME$", wide, re.MULTILINE)
    assert re.search(r"edgehost/edge +nose +it smells +\S+ +1 +edge.1$", wide, re.MULTILINE)
