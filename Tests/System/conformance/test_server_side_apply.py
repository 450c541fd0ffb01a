"""Three managers of one object, with the Python client: ownership, conflicts, and fields that are taken over."""

import pytest
from kubernetes import client
from kubernetes.client.exceptions import ApiException
from kubernetes.dynamic import DynamicClient

from .objects import config_map, host, machine_deployment


class Managers:
    """Applies objects on behalf of different managers."""

    def __init__(self, connection: client.ApiClient, namespace: str):
        self._client = DynamicClient(connection)
        self._namespace = namespace

    def apply(self, manager: str, body: dict, force: bool = False) -> dict:
        resource = self._client.resources.get(api_version=body["apiVersion"], kind=body["kind"])
        return self._client.server_side_apply(
            resource,
            body=body,
            name=body["metadata"]["name"],
            namespace=self._namespace,
            field_manager=manager,
            force_conflicts=force,
        ).to_dict()

    def conflicts(self, manager: str, body: dict) -> list:
        """Expects the apply to conflict, and returns the causes: each field, with the message about its owner."""
        with pytest.raises(ApiException) as raised:
            self.apply(manager, body)
        assert raised.value.status == 409
        causes = client.ApiClient().deserialize(raised.value.body, "object", "application/json")["details"]["causes"]
        assert {cause["reason"] for cause in causes} == {"FieldManagerConflict"}
        return sorted((cause["field"], cause["message"]) for cause in causes)


@pytest.fixture
def managers(connection, namespace):
    return Managers(connection, namespace)


def fields(found: dict, manager: str) -> set:
    """Returns the keys of a ConfigMap's data that a manager owns."""
    entries = [entry for entry in found["metadata"]["managedFields"] if entry["manager"] == manager]
    return {key.removeprefix("f:") for entry in entries for key in entry["fieldsV1"].get("f:data", {}) if key != "."}


def test_managers_own_what_they_apply(managers):
    managers.apply("ada", config_map("site", {"a": "1", "shared": "0"}))
    managers.apply("bob", config_map("site", {"b": "2", "shared": "0"}))
    found = managers.apply("eve", config_map("site", {"e": "3"}))
    assert found["data"] == {"a": "1", "b": "2", "e": "3", "shared": "0"}
    owned = [fields(found, manager) for manager in ("ada", "bob", "eve")]
    assert owned == [{"a", "shared"}, {"b", "shared"}, {"e"}]


def test_conflicts_name_every_owner(managers):
    managers.apply("ada", config_map("site", {"a": "1", "shared": "0"}))
    managers.apply("bob", config_map("site", {"b": "2", "shared": "0"}))
    assert managers.conflicts("eve", config_map("site", {"a": "9", "b": "9", "shared": "9"})) == [
        (".data.a", 'conflict with "ada"'),
        (".data.b", 'conflict with "bob"'),
        (".data.shared", 'conflict with "ada"'),
        (".data.shared", 'conflict with "bob"'),
    ]
    # A co-owner cannot change a shared field either.
    assert managers.conflicts("ada", config_map("site", {"a": "1", "shared": "9"})) == [
        (".data.shared", 'conflict with "bob"')
    ]


def test_force_transfers_ownership(managers):
    managers.apply("ada", config_map("site", {"a": "1", "more": "1"}))
    managers.apply("bob", config_map("site", {"a": "1"}))
    found = managers.apply("eve", config_map("site", {"a": "9"}), force=True)
    assert found["data"] == {"a": "9", "more": "1"}
    assert (fields(found, "ada"), fields(found, "bob"), fields(found, "eve")) == ({"more"}, set(), {"a"})
    assert managers.conflicts("ada", config_map("site", {"a": "1", "more": "1"})) == [
        (".data.a", 'conflict with "eve"')
    ]


def test_fields_without_an_owner_are_removed(managers):
    managers.apply("ada", config_map("site", {"a": "1", "shared": "0"}))
    managers.apply("bob", config_map("site", {"b": "2", "shared": "0"}))
    assert managers.apply("ada", config_map("site", {}))["data"] == {"b": "2", "shared": "0"}
    assert managers.apply("bob", config_map("site", {"b": "2"}))["data"] == {"b": "2"}


def test_applying_the_same_again_writes_nothing(managers):
    first = managers.apply("ada", config_map("site", {"a": "1"}))
    assert managers.apply("ada", config_map("site", {"a": "1"})) == first


def test_other_writers_own_fields_too(managers, api, namespace):
    managers.apply("ada", config_map("site", {"a": "1"}))
    api.patch_namespaced_config_map("site", namespace, {"data": {"a": "2"}}, field_manager="bob")
    [(field, message)] = managers.conflicts("ada", config_map("site", {"a": "1"}))
    assert field == ".data.a" and message == 'conflict with "bob" using v1'


def test_lists_are_merged_by_their_keys(managers):
    """Finalizers are a set, and owner references a map by UID: each manager has its own items."""

    def owner(name: str) -> dict:
        return {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": f"uid-{name}"}

    managers.apply("ada", config_map("site", {}, finalizers=["example.com/a"], ownerReferences=[owner("a")]))
    found = managers.apply("bob", config_map("site", {}, finalizers=["example.com/b"], ownerReferences=[owner("b")]))
    assert found["metadata"]["finalizers"] == ["example.com/a", "example.com/b"]
    assert [reference["name"] for reference in found["metadata"]["ownerReferences"]] == ["a", "b"]
    found = managers.apply("ada", config_map("site", {}))
    assert found["metadata"]["finalizers"] == ["example.com/b"]
    managers.apply("bob", config_map("site", {}))


def test_the_status_has_its_own_managers(managers, connection, namespace):
    """A manager that writes through /status is distinct from one that writes the object, even under the same name."""
    found = managers.apply("ada", host("edge"))
    found["status"] = {"agentVersion": "1.0.0"}
    custom = client.CustomObjectsApi(connection)
    found = custom.replace_namespaced_custom_object_status(
        "corbel.dev", "v1alpha1", namespace, "edgehosts", "edge", found, field_manager="ada"
    )
    owners = [(entry["operation"], entry.get("subresource")) for entry in found["metadata"]["managedFields"]]
    assert owners == [("Apply", None), ("Update", "status")]


def test_a_scaler_owns_the_replicas(managers, connection, namespace):
    """Scaling through /scale takes over the field, so an applier that still sets a number gets a conflict."""
    managers.apply("ada", machine_deployment("pool", replicas=1))
    custom = client.CustomObjectsApi(connection)
    custom.patch_namespaced_custom_object_scale(
        "cluster.x-k8s.io",
        "v1beta2",
        namespace,
        "machinedeployments",
        "pool",
        {"spec": {"replicas": 3}},
        field_manager="scaler",
    )
    [(field, message)] = managers.conflicts("ada", machine_deployment("pool", replicas=1))
    assert field == ".spec.replicas" and message.startswith('conflict with "scaler"')
    without_replicas = machine_deployment("pool", replicas=1)
    del without_replicas["spec"]["replicas"]
    assert managers.apply("ada", without_replicas)["spec"]["replicas"] == 3
