"""Watches as client-go requests them, line by line: bookmarks, initial events, selectors, expiry."""

import json

import pytest
from kubernetes import client
from kubernetes.client.exceptions import ApiException

from .objects import config_map


class Stream:
    """The events of a watch on ConfigMaps, as sent over the wire."""

    def __init__(self, api: client.CoreV1Api, namespace: str, **parameters):
        # A test that waits for a missing event fails after a minute.
        self._response = api.list_namespaced_config_map(
            namespace, watch=True, _preload_content=False, _request_timeout=60, **parameters
        )
        self._lines = iter(self._response.readline, b"")

    def event(self) -> tuple:
        """Returns the kind and the object of the next event."""
        event = json.loads(next(self._lines))
        return event["type"], event["object"]

    def names(self, count: int) -> list:
        return [(kind, found["metadata"]["name"]) for kind, found in (self.event() for _ in range(count))]

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_):
        self._response.close()
        self._response.release_conn()


def test_a_streamed_list_ends_with_a_bookmark(api, namespace):
    """Informers of client-go do this instead of listing if the server supports it."""
    created = [api.create_namespaced_config_map(namespace, config_map(name, {})) for name in "ab"]
    streamed = dict(send_initial_events=True, resource_version_match="NotOlderThan", allow_watch_bookmarks=True)
    with Stream(api, namespace, **streamed) as stream:
        assert stream.names(2) == [("ADDED", "a"), ("ADDED", "b")]
        kind, bookmark = stream.event()
        assert (kind, bookmark["kind"], bookmark["apiVersion"]) == ("BOOKMARK", "ConfigMap", "v1")
        assert bookmark["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}
        assert int(bookmark["metadata"]["resourceVersion"]) >= int(created[1].metadata.resource_version)
        api.delete_namespaced_config_map("a", namespace)
        assert stream.names(1) == [("DELETED", "a")]


def test_a_watch_starts_at_a_revision(api, namespace):
    first = api.create_namespaced_config_map(namespace, config_map("a", {}))
    api.patch_namespaced_config_map("a", namespace, {"data": {"n": "1"}})
    api.delete_namespaced_config_map("a", namespace)
    with Stream(api, namespace, resource_version=first.metadata.resource_version) as stream:
        kind, changed = stream.event()
        assert (kind, changed["data"]) == ("MODIFIED", {"n": "1"})
        kind, gone = stream.event()
        assert (kind, gone["data"]) == ("DELETED", {"n": "1"})
        assert int(gone["metadata"]["resourceVersion"]) > int(changed["metadata"]["resourceVersion"])


def test_a_compacted_revision_ends_the_watch_with_an_event(own_hub, own_connection):
    """client-go's RetryWatcher, and what is built on it, treats a 410 status of the response as temporary."""
    api = client.CoreV1Api(own_connection)
    since = api.create_namespaced_config_map("default", config_map("a", {})).metadata.resource_version
    api.delete_namespaced_config_map("a", "default")
    own_hub.stop()
    own_hub.compact()
    own_hub.start()
    with Stream(api, "default", resource_version=since) as stream:
        kind, status = stream.event()
        assert (kind, status["kind"], status["code"], status["reason"]) == ("ERROR", "Status", 410, "Expired")


def test_objects_that_no_longer_match_a_selector_are_reported_as_deleted(api, namespace):
    since = api.list_namespaced_config_map(namespace).metadata.resource_version
    with Stream(api, namespace, resource_version=since, label_selector="shown=yes") as stream:
        api.create_namespaced_config_map(namespace, config_map("a", {}))
        for shown in ("yes", "no", "yes"):
            api.patch_namespaced_config_map("a", namespace, {"metadata": {"labels": {"shown": shown}}})
        assert stream.names(3) == [("ADDED", "a"), ("DELETED", "a"), ("ADDED", "a")]


def test_a_watch_ends_after_its_timeout(api, namespace):
    with Stream(api, namespace, timeout_seconds=1) as stream:
        with pytest.raises(StopIteration):
            stream.event()


@pytest.mark.parametrize(
    "parameters, words",
    [
        (dict(resource_version_match="Exact"), "resourceVersionMatch is forbidden unless resourceVersion is provided"),
        (dict(resource_version="0", resource_version_match="Exact"), "resourceVersionMatch"),
        (dict(resource_version="soon"), "resourceVersion"),
        (dict(send_initial_events=True), "sendInitialEvents is forbidden for list"),
    ],
)
def test_contradictory_parameters(api, namespace, parameters, words):
    with pytest.raises(ApiException) as raised:
        api.list_namespaced_config_map(namespace, **parameters)
    assert raised.value.status in (400, 422) and words in json.loads(raised.value.body)["message"]
