"""`kubectl create` from files and from literals, and its errors."""

import base64
import json

from .objects import config_map, host, machine_deployment


def test_literals_and_files(kubectl, tmp_path):
    (tmp_path / "motd").write_text("Grüße\n")
    (tmp_path / "blob").write_bytes(b"\xff\x00")
    output = kubectl("create", "configmap", "mixed", "--from-literal=a=1", f"--from-file={tmp_path}")
    assert output == "configmap/mixed created\n"
    found = kubectl.json("get", "configmap", "mixed")
    assert found["data"] == {"a": "1", "motd": "Grüße\n"}
    assert found["binaryData"] == {"blob": "/wA="}


def test_secrets(kubectl):
    kubectl("create", "secret", "generic", "login", "--from-literal=user=ada", "--type=example.com/login")
    found = kubectl.json("get", "secret", "login")
    assert found["type"] == "example.com/login"
    assert base64.b64decode(found["data"]["user"]) == b"ada"
    kubectl(
        "create",
        "secret",
        "docker-registry",
        "images",
        "--docker-server=images.example.com",
        "--docker-username=ada",
        "--docker-password=secret",
    )
    assert kubectl.json("get", "secret", "images")["type"] == "kubernetes.io/dockerconfigjson"


def test_string_data_becomes_data(kubectl):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"user": "ada"}}
    kubectl("create", "-f", "-", stdin=secret)
    found = kubectl.json("get", "secret", "login")
    assert found["data"] == {"user": "YWRh"} and "stringData" not in found
    assert found["type"] == "Opaque"


def test_names_are_unique(kubectl):
    kubectl("create", "configmap", "one")
    assert kubectl.fails("create", "configmap", "one").endswith('configmaps "one" already exists\n')
    assert kubectl.fails("create", "namespace", "default").endswith('namespaces "default" already exists\n')


def test_generated_names(kubectl):
    nameless = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"generateName": "run-"}}
    names = {kubectl("create", "-f", "-", "-o", "name", stdin=nameless).strip() for _ in range(3)}
    assert len(names) == 3
    assert all(name.startswith("configmap/run-") and len(name) == len("configmap/run-") + 5 for name in names)


def test_dry_runs_store_nothing(kubectl):
    output = kubectl("create", "configmap", "dry", "--from-literal=a=1", "--dry-run=server")
    assert output == "configmap/dry created (server dry run)\n"
    created = kubectl.json("create", "configmap", "dry", "--from-literal=a=1", "--dry-run=server")
    assert created["metadata"]["uid"] and created["data"] == {"a": "1"}
    assert kubectl.json("get", "configmaps")["items"] == []


def test_names_and_labels_are_checked(kubectl):
    error = kubectl.fails("create", "-f", "-", "--validate=false", stdin=config_map("No_Name", {}))
    assert 'The ConfigMap "No_Name" is invalid: metadata.name: Invalid value: "No_Name"' in error
    labelled = config_map("fine", {}, labels={"a": "not valid"})
    error = kubectl.fails("create", "-f", "-", "--validate=false", stdin=labelled)
    assert "metadata.labels" in error and 'Invalid value: "not valid"' in error


def test_the_namespace_must_exist(kubectl):
    error = kubectl.within("nowhere").fails("create", "configmap", "one")
    assert 'namespaces "nowhere" not found' in error


def test_whole_numbers_are_integers(new_kubectl):
    """Go programs reject 3.0 where they expect an integer: a single such object makes a whole list unreadable."""
    path = f"/apis/cluster.x-k8s.io/v1beta2/namespaces/{new_kubectl.namespace}/machinedeployments"
    body = json.dumps(machine_deployment("pool", replicas=3)).replace('"replicas": 3', '"replicas": 3.0')
    assert '"replicas":3,' in new_kubectl("create", "--raw", path, "-f", "-", stdin=body)


def test_unknown_fields_are_refused(new_kubectl):
    misspelt = config_map("typo", {}) | {"dat": {"a": "1"}}
    error = new_kubectl.fails("create", "-f", "-", stdin=misspelt)
    assert 'strict decoding error: unknown field "dat"' in error
    error = new_kubectl.fails("create", "-f", "-", stdin=host("typo") | {"spec": {"aproved": True}})
    assert 'strict decoding error: unknown field "spec.aproved"' in error


def test_unknown_fields_cause_warnings(new_kubectl):
    misspelt = host("typo") | {"spec": {"aproved": True}}
    warning = new_kubectl.warns("create", "-f", "-", "--validate=warn", stdin=misspelt)
    assert warning == 'Warning: unknown field "spec.aproved"\n'
    assert new_kubectl.json("get", "edgehost", "typo")["spec"].get("aproved") is None


def test_debians_kubectl_reads_the_schema(kubectl):
    """Debian's kubectl validates with OpenAPI 2 before it sends anything; the new one leaves that to the server."""
    error = kubectl.fails("create", "-f", "-", stdin=config_map("typo", {}) | {"dat": {"a": "1"}})
    assert 'unknown field "dat"' in error
