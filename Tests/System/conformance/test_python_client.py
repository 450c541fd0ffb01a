"""The official Python client: typed, custom and dynamic objects, pages, and errors as it parses them."""

import json
import time

import pytest
from kubernetes import client, utils
from kubernetes.client.exceptions import ApiException
from kubernetes.dynamic import DynamicClient
from kubernetes.leaderelection.electionconfig import Config
from kubernetes.leaderelection.leaderelection import LeaderElection
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

from .objects import config_map, host


def body(raised) -> dict:
    return json.loads(raised.value.body)


def test_typed_objects(api, namespace):
    created = api.create_namespaced_config_map(
        namespace, client.V1ConfigMap(metadata=client.V1ObjectMeta(name="site", labels={"a": "b"}), data={"a": "1"})
    )
    assert created.metadata.uid and created.metadata.creation_timestamp.tzinfo
    created.data = {"a": "2"}
    changed = api.replace_namespaced_config_map("site", namespace, created)
    assert changed.data == {"a": "2"} and changed.metadata.resource_version != created.metadata.resource_version
    with pytest.raises(ApiException) as raised:
        api.replace_namespaced_config_map("site", namespace, created)
    assert (raised.value.status, body(raised)["reason"]) == (409, "Conflict")
    assert not api.patch_namespaced_config_map("site", namespace, {"data": {"a": None}}).data
    status = api.delete_namespaced_config_map("site", namespace)
    assert status["status"] == "Success" and status["details"]["uid"] == created.metadata.uid
    with pytest.raises(ApiException) as raised:
        api.read_namespaced_config_map("site", namespace)
    assert body(raised)["details"] == {"name": "site", "kind": "configmaps"}


def test_preconditions(api, namespace):
    uid = api.create_namespaced_config_map(namespace, config_map("site", {})).metadata.uid
    with pytest.raises(ApiException) as raised:
        options = client.V1DeleteOptions(preconditions=client.V1Preconditions(uid="another"))
        api.delete_namespaced_config_map("site", namespace, body=options)
    assert raised.value.status == 409 and uid in body(raised)["message"]


def test_pages_share_one_revision(api, namespace):
    for number in range(5):
        api.create_namespaced_config_map(namespace, config_map(f"page-{number}", {}))
    first = api.list_namespaced_config_map(namespace, limit=2)
    assert first.metadata.remaining_item_count == 3
    api.delete_namespaced_config_map("page-3", namespace)
    api.create_namespaced_config_map(namespace, config_map("page-9", {}))
    second = api.list_namespaced_config_map(namespace, limit=2, _continue=first.metadata._continue)
    third = api.list_namespaced_config_map(namespace, limit=2, _continue=second.metadata._continue)
    names = [item.metadata.name for page in (first, second, third) for item in page.items]
    assert names == [f"page-{number}" for number in range(5)], "as it was when the first page was read"
    assert {page.metadata.resource_version for page in (first, second, third)} == {first.metadata.resource_version}
    assert third.metadata._continue is None


def test_deleting_a_collection(api, namespace):
    for name in "abc":
        api.create_namespaced_config_map(namespace, config_map(name, {}, labels={"old": str(name != "c")}))
    api.delete_collection_namespaced_config_map(namespace, label_selector="old=True")
    assert [item.metadata.name for item in api.list_namespaced_config_map(namespace).items] == ["c"]


def test_custom_objects(connection, namespace):
    custom = client.CustomObjectsApi(connection)
    hosts = ["corbel.dev", "v1alpha1", namespace, "edgehosts"]
    created = custom.create_namespaced_custom_object(*hosts, host("edge"))
    assert created["metadata"]["generation"] == 1 and created["spec"]["approved"] is False, "defaults are filled in"
    created["status"] = {"agentVersion": "1.0.0"}
    updated = custom.replace_namespaced_custom_object_status(*hosts, "edge", created)
    assert updated["status"] == {"agentVersion": "1.0.0"}
    custom.patch_namespaced_custom_object(*hosts, "edge", {"spec": {"approved": True}})
    found = custom.get_namespaced_custom_object(*hosts, "edge")
    assert (found["metadata"]["generation"], found["status"]) == (2, {"agentVersion": "1.0.0"})
    with pytest.raises(ApiException) as raised:
        custom.patch_namespaced_custom_object(*hosts, "edge", {"spec": {"approved": "perhaps"}})
    cause = body(raised)["details"]["causes"][0]
    assert raised.value.status == 422
    assert (cause["field"], cause["reason"]) == ("spec.approved", "FieldValueTypeInvalid")


def test_dynamic_client(connection, namespace):
    hosts = DynamicClient(connection).resources.get(api_version="corbel.dev/v1alpha1", kind="EdgeHost")
    hosts.create(body=host("edge"), namespace=namespace)
    assert [item.metadata.name for item in hosts.get(namespace=namespace).items] == ["edge"]
    hosts.delete(name="edge", namespace=namespace)
    assert hosts.get(namespace=namespace).items == []


def test_objects_from_files(connection, api, namespace):
    listed = {"apiVersion": "v1", "kind": "List", "items": [config_map("a", {}), config_map("b", {})]}
    utils.create_from_dict(connection, listed, namespace=namespace)
    assert len(api.list_namespaced_config_map(namespace).items) == 2


def test_reviews(connection):
    attributes = client.V1ResourceAttributes(verb="get", resource="configmaps", namespace="default")
    review = client.V1SubjectAccessReview(
        spec=client.V1SubjectAccessReviewSpec(user="nobody", resource_attributes=attributes)
    )
    status = client.AuthorizationV1Api(connection).create_subject_access_review(review).status
    assert status.allowed is False


def test_leader_election(connection, namespace):
    """Ada leads and fails; Bob leads once her lease has expired."""
    leaders = []

    def lead(name: str):
        def fail():
            leaders.append(name)
            raise RuntimeError("leading is over")

        lock = LeaseLock("leader", namespace, name)
        lock.api_instance = client.CoordinationV1Api(connection)
        LeaderElection(
            Config(
                lock,
                lease_duration=3,
                renew_deadline=2,
                retry_period=1,
                onstarted_leading=fail,
                onstopped_leading=lambda: None,
            )
        ).run()

    lead("ada")
    lead("bob")
    lease = client.CoordinationV1Api(connection).read_namespaced_lease("leader", namespace)
    assert leaders == ["ada", "bob"] and lease.spec.holder_identity == "bob"


def test_shutdown_does_not_wait_for_idle_clients(own_hub, own_connection):
    """The client keeps its connection open for the next request, and does not check it before then."""
    client.CoreV1Api(own_connection).list_namespace()
    started = time.monotonic()
    own_hub.stop()
    assert time.monotonic() - started < 5, "SwiftNIO gives each client five seconds to end its TLS session"


def test_expired_lists_say_how_to_continue(own_hub, own_connection):
    """The response is 410 Expired, with a token for the rest of the list as it is now."""
    api = client.CoreV1Api(own_connection)
    for number in range(4):
        api.create_namespaced_config_map("default", config_map(f"page-{number}", {}))
    first = api.list_namespaced_config_map("default", limit=2)
    api.delete_namespaced_config_map("page-3", "default")
    own_hub.stop()
    own_hub.compact()
    own_hub.start()
    with pytest.raises(ApiException) as raised:
        api.list_namespaced_config_map("default", limit=2, _continue=first.metadata._continue)
    assert (raised.value.status, body(raised)["reason"]) == (410, "Expired")
    rest = api.list_namespaced_config_map("default", limit=2, _continue=body(raised)["metadata"]["continue"])
    assert [item.metadata.name for item in rest.items] == ["page-2"]
