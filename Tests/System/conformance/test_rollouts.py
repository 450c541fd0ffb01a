"""A query of a real Prometheus holds, halts and releases a fleet rollout."""

import os
import shutil
import socket
import subprocess
import urllib.request
from pathlib import Path

import pytest

from .kubectl import Kubectl
from .test_receivers import API, CLUSTER, corbel, eventually, restart

UPDATE = API | {
    "kind": "ClusterUpdate",
    "metadata": {"name": "shop-1-2-b"},
    "spec": {"clusterName": "shop", "fromRevision": "shop-1-1-a", "toRevision": "shop-1-2-b"},
}


@pytest.fixture
def prometheus(tmp_path):
    """The URL of the server in the package that has promtool."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    (tmp_path / "prometheus.yaml").write_text("{}")

    def is_ready() -> bool:
        try:
            with urllib.request.urlopen(f"http://{address}/-/ready", timeout=5):
                return True
        except OSError:
            return False

    with subprocess.Popen(
        [
            Path(os.environ["PROMTOOL"]).with_name("prometheus"),
            f"--config.file={tmp_path}/prometheus.yaml",
            f"--storage.tsdb.path={tmp_path}/series",
            f"--web.listen-address={address}",
        ]
    ) as server:
        try:
            eventually(is_ready, True)
            yield f"http://{address}"
        finally:
            server.kill()


def test_a_query_holds_halts_and_releases_a_rollout(own_hub, prometheus, tmp_path):
    kubectl = Kubectl(shutil.which("kubectl"), own_hub.kubeconfig, tmp_path)
    kubectl.apply(CLUSTER)
    kubectl("create", "--as=system:corbel", "--as-group=system:masters", "-f", "-", stdin=UPDATE)

    def expect(query: str, phase: str, wave: int, text: str):
        def observe():
            status = kubectl.json("get", "fleetrollout", "shop").get("status", {})
            waits = str(status.get("waits"))
            return status.get("phase"), status.get("wave", 0), text if text in waits else waits

        kubectl.apply(
            API
            | {
                "kind": "FleetRollout",
                "spec": {"updates": ["shop-1-2-b"], "haltOn": {"url": prometheus, "query": query}},
            }
        )
        eventually(observe, (phase, wave, text))

    expect("up", "Progressing", 0, "has no public address")
    restart(own_hub)
    expect("up{", "Progressing", 0, "responded with 400")
    expect("1", "Progressing", 0, "not an instant vector")
    expect("vector(1) + 1 > 1", "Halted", 0, "has returned 1 series")
    watched = corbel(own_hub, "fleet", "watch", "shop")
    assert watched.returncode == 1 and "[.]" in watched.stdout and "corbel fleet resume" in watched.stdout
    assert corbel(own_hub, "fleet", "resume", "shop").returncode == 0
    assert kubectl.json("get", "fleetrollout", "shop")["spec"]["retries"] == 1
    # The first wave starts, and finds a cluster that was never provisioned.
    expect("vector(1) > 1", "Progressing", 1, "ApprovalBlocked")
