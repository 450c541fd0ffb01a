"""A workload of the site's users with data on a CSI volume, and the restore of that volume from a snapshot."""

import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.containers import NGINX_IMAGE

from ..scenario import Scenario

WORKLOAD = "orders"
FILE = "/data/orders"
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots"


def start(test: Scenario, workload: str = WORKLOAD, **claim):
    """Starts a pod with a new volume. `claim` has further fields of its PersistentVolumeClaim."""
    container = {
        "name": workload,
        "image": NGINX_IMAGE,
        "command": ["sh", "-c", "trap exit TERM QUIT; sleep 86400 & wait"],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    claim |= {
        "storageClassName": "hostpath",
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "16Mi"}},
    }
    test.lab.site.kubectl(
        "apply",
        "-f",
        "-",
        input=json.dumps(
            {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet",
                "metadata": {"name": workload, "namespace": "default"},
                "spec": {
                    "selector": {"matchLabels": {"app": workload}},
                    "template": {"metadata": {"labels": {"app": workload}}, "spec": {"containers": [container]}},
                    "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
                },
            }
        ),
    )


def write(test: Scenario, text: str):
    test.expect("a pod writes to its volume", lambda: (shell(test, f"printf '{text}' | tee {FILE}") == text, text))


def expect_data(test: Scenario, text: str, workload: str = WORKLOAD):
    def has_data():
        found = shell(test, f"cat {FILE}", workload)
        return found == text, found

    test.expect(f"the volume of {workload} has its data", has_data)


def attached(test: Scenario) -> list[str]:
    """Returns the nodes to which volumes are attached."""
    attachments = test.lab.site.items("/apis/storage.k8s.io/v1/volumeattachments")
    return [item["spec"]["nodeName"] for item in attachments if field(item, "status", "attached")]


def expect_restore(test: Scenario, text: str):
    """Overwrites the volume, and expects `text` in a new one from the last snapshot that Corbel has taken."""
    ready = [item for item in test.lab.site.items(SNAPSHOTS) if field(item, "status", "readyToUse")]
    test.require("Corbel has taken volume snapshots before the updates", bool(ready), len(ready))
    write(test, "overwritten")
    last = max(ready, key=lambda item: item["metadata"]["creationTimestamp"])
    start(
        test,
        "restored",
        dataSource={"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": name(last)},
    )
    expect_data(test, text, "restored")


def shell(test: Scenario, command: str, workload: str = WORKLOAD) -> str:
    return test.lab.site.kubectl("exec", "--namespace=default", f"{workload}-0", "--", "sh", "-c", command, timeout=30)
