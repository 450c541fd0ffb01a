"""The informer of the Python client: no change is lost or seen twice when the server goes down and comes back."""

import logging
import threading

import pytest
import urllib3
from kubernetes import client, config
from kubernetes.informer import ADDED, DELETED, MODIFIED, SharedInformer

from .objects import config_map

SECONDS = 60


class Recorder:
    """Records the changes of ConfigMaps in `default` that an informer reports: the kind, the name, and `data.n`."""

    def __init__(self, api: client.CoreV1Api):
        self.seen = []
        self._changed = threading.Condition()
        self.informer = SharedInformer(api.list_namespaced_config_map, namespace="default")
        for change in (ADDED, MODIFIED, DELETED):
            self.informer.add_event_handler(change, lambda found, change=change: self._record(change, found))

    def _record(self, change: str, found: client.V1ConfigMap):
        with self._changed:
            self.seen.append((change, found.metadata.name, int(found.data["n"])))
            self._changed.notify_all()

    def wait_for(self, *expected):
        with self._changed:
            assert self._changed.wait_for(lambda: expected in self.seen, SECONDS), f"no {expected} in {self.seen[-20:]}"

    def __enter__(self) -> "Recorder":
        self.informer.start()
        return self

    def __exit__(self, *_):
        self.informer.stop()


@pytest.fixture
def own_api(own_hub):
    """A client that retries for as long as a restart takes, as operators configure theirs."""
    # The informer logs a traceback for each connection that is refused in the meantime.
    for name in ("kubernetes.informer", "urllib3"):
        logging.getLogger(name).setLevel(logging.CRITICAL)
    settings = client.Configuration()
    config.load_kube_config(str(own_hub.kubeconfig), client_configuration=settings)
    settings.retries = urllib3.Retry(total=100, backoff_factor=0.1, backoff_max=0.5, allowed_methods=None)
    return client.CoreV1Api(client.ApiClient(settings))


def test_every_change_is_seen_once_across_restarts(own_hub, own_api):
    """A writer increments a counter while the server is killed, started, stopped and started."""
    changes = 300

    def count():
        # A patch whose response was lost is sent again, and then changes nothing.
        for number in range(1, changes + 1):
            own_api.patch_namespaced_config_map("counter", "default", {"data": {"n": str(number)}})

    own_api.create_namespaced_config_map("default", config_map("counter", {"n": "0"}))
    writer = threading.Thread(target=count, daemon=True)
    with Recorder(own_api) as recorder:
        recorder.wait_for(ADDED, "counter", 0)
        writer.start()
        recorder.wait_for(MODIFIED, "counter", changes // 3)
        own_hub.kill()
        own_hub.start()
        recorder.wait_for(MODIFIED, "counter", 2 * changes // 3)
        own_hub.stop()
        own_hub.start()
        recorder.wait_for(MODIFIED, "counter", changes)
    writer.join()
    assert recorder.seen == [(ADDED, "counter", 0)] + [(MODIFIED, "counter", n) for n in range(1, changes + 1)]


def test_after_a_compaction_the_informer_lists_again(own_hub, own_api):
    """The changes that it missed are no longer available: it gets a 410, lists, and finds all the differences."""
    for name in ("changed", "gone", "same"):
        own_api.create_namespaced_config_map("default", config_map(name, {"n": "1"}))
    with Recorder(own_api) as recorder:
        recorder.wait_for(ADDED, "same", 1)
        # An informer can be stopped only once it has started to watch.
        own_api.patch_namespaced_config_map("same", "default", {"data": {"n": "2"}})
        recorder.wait_for(MODIFIED, "same", 2)
    own_api.patch_namespaced_config_map("changed", "default", {"data": {"n": "2"}})
    own_api.delete_namespaced_config_map("gone", "default")
    own_api.create_namespaced_config_map("default", config_map("new", {"n": "1"}))
    own_hub.stop()
    own_hub.compact()
    own_hub.start()
    recorder.seen.clear()
    with recorder:
        recorder.wait_for(ADDED, "new", 1)
        own_api.patch_namespaced_config_map("same", "default", {"data": {"n": "3"}})
        recorder.wait_for(MODIFIED, "same", 3)
    assert sorted(recorder.seen) == [
        (ADDED, "new", 1),
        (DELETED, "gone", 1),
        (MODIFIED, "changed", 2),
        (MODIFIED, "same", 2),
        (MODIFIED, "same", 3),
    ]
    assert sorted(recorder.informer.cache.list_keys()) == ["default/changed", "default/new", "default/same"]
