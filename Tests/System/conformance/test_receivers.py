"""The hub delivers notifications to a webhook, a real mail server and a real Alertmanager."""

import os
import shutil
import subprocess
import time

import pytest

from corbel_dev.lab.receivers import PASSWORD, PATH, TOKEN, Receivers

from ..support import hub as serving
from .kubectl import Kubectl

API = {"apiVersion": "corbel.dev/v1alpha1", "metadata": {"name": "shop"}}
# It is never provisioned, so the hub leaves the alerts that the test writes until the cluster is deleted.
CLUSTER = API | {
    "kind": "EdgeCluster",
    "spec": {
        "profiles": [{"name": "none", "version": "1.0.0"}],
        "pools": [{"name": "main", "role": "control-plane", "hosts": ["absent"]}],
    },
}
CAUSE = 'the pod "größe" keeps crashing'


@pytest.fixture
def receivers(tmp_path):
    with Receivers(tmp_path / "receivers") as running:
        yield running


@pytest.fixture
def kubectl(own_hub, receivers, tmp_path):
    client = Kubectl(shutil.which("kubectl"), own_hub.kubeconfig, tmp_path)
    client.apply(*receivers.objects())
    return client


def corbel(hub, *words) -> subprocess.CompletedProcess:
    environment = os.environ | {"CORBEL_KUBECONFIG": str(hub.kubeconfig)}
    return subprocess.run([serving.program(), *words], env=environment, capture_output=True, text=True, timeout=150)


def eventually(observe, expected):
    deadline = time.monotonic() + 60
    while (seen := observe()) != expected:
        assert time.monotonic() < deadline, seen
        time.sleep(0.2)


def restart(hub):
    hub.stop()
    hub.options = ["--allow-network", "127.0.0.0/8"]
    hub.start()


def test_a_test_reaches_only_allowed_and_trusted_servers(own_hub, kubectl, receivers):
    for name in ["hook", "mail"]:
        assert "has no public address" in corbel(own_hub, "receiver", "test", name).stderr
    restart(own_hub)
    for name in ["hook", "mail", "alertmanager"]:
        result = corbel(own_hub, "receiver", "test", name)
        assert result.returncode == 0, result.stderr
    assert [post["name"] for post in receivers.posts] == ["Test"]
    assert [mail["X-RcptTo"] for mail in receivers.mails()] == ["ops@example.com, night@example.com"]
    assert list(receivers.active_alerts()) == ["CorbelTest"]

    kubectl("patch", "receiver", "mail", "--type=merge", "--patch", '{"spec": {"caBundle": null}}')
    assert "certificate" in corbel(own_hub, "receiver", "test", "mail").stderr
    shown = kubectl("get", "receivers", "-o", "yaml") + own_hub.log.read_text()
    assert not [secret for secret in [PASSWORD, PATH, TOKEN] if secret in shown]


def test_an_alert_arrives_once_despite_a_failure_and_a_restart(own_hub, kubectl, receivers):
    restart(own_hub)
    receivers.webhook_status = 503
    kubectl.apply(CLUSTER)
    kubectl.apply(API | {"kind": "AlertLog"})
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    alert = {"name": "PodStatus", "severity": "Warning", "message": CAUSE, "since": now}
    firing = alert | {"sequence": 1, "time": now, "state": "Firing"}
    status = {"alerts": [alert | {"notification": firing}], "notifications": [firing], "firing": 1}
    kubectl(
        "apply",
        "--server-side",
        "--force-conflicts",
        "--subresource=status",
        "-f",
        "-",
        stdin=API | {"kind": "AlertLog", "status": status},
    )

    eventually(lambda: kubectl.json("get", "receiver", "hook").get("status", {}).get("pending"), 1)
    eventually(lambda: len(kubectl.json("get", "alertlog", "shop")["status"].get("delivered", {})), 2)
    assert "responded with 503" in corbel(own_hub, "receiver", "list").stdout
    assert CAUSE in corbel(own_hub, "alert", "list").stdout
    assert receivers.active_alerts()["CorbelPodStatus"]["annotations"]["summary"] == CAUSE

    restart(own_hub)
    receivers.webhook_status = 200
    kubectl("delete", "edgecluster", "shop", "--wait=false")
    eventually(
        lambda: [(post["state"], post["message"]) for post in receivers.posts], [("Firing", CAUSE), ("Resolved", CAUSE)]
    )
    eventually(
        lambda: [mail["Subject"] for mail in receivers.mails()],
        ["[Warning] PodStatus in default/shop", "[Resolved] PodStatus in default/shop"],
    )
    assert CAUSE in receivers.mails()[0].get_content()
    eventually(receivers.active_alerts, {})
