"""A cluster whose machines a provider creates."""

from unittest.mock import Mock

import pytest

from corbel_dev.lab.provider import Certificates, Provider

from . import catalogue
from .fleet import API

# The Makefile gives it to the network namespace of the tests.
ADDRESS = "203.0.113.1"


@pytest.fixture
def webhook(tmp_path):
    """The lab's provider, with machines that never boot. The hub would refuse one on loopback."""
    return Provider(Certificates(tmp_path / "provider", ADDRESS), add_host=Mock)


def test_the_wizard_creates_a_cluster_of_virtual_machines(browser, new_hub, webhook):
    console, hub = browser, new_hub
    console.use_cookie(hub.set_password())
    # The hub creates no machine unless it knows its own name and port.
    hub.stop()
    hub.options = ["--tls-san", "hub.example", "--allow-network", f"{ADDRESS}/32"]
    hub.start()
    hub.add_project("cloud", catalogue.kiosk(f"registry.example/system:1@{catalogue.digest('1')}"))
    hub.call(
        "POST",
        "/api/v1/namespaces/cloud/secrets",
        {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "webhook"}, "stringData": webhook.credentials},
    )

    console.open("/clusters/new?project=cloud")
    console.fill({"Name": "ulm", "Profile": "kiosk 1.0.0", "Machines": "Webhook"})
    console.inspect("wizard-provider")
    console.click("Next", "Next")
    console.fill(
        {
            "Endpoint": webhook.infrastructure["endpoint"],
            "Credentials": "webhook",
            "Image": "system",
            "Network": "typo",
            "Workers": "1",
            "Autoscale workers up to": "4",
        }
    )
    console.inspect("wizard-machines")
    console.click("Next")
    console.submit({"Virtual IP or DNS name": "10.200.0.10"}, "Show the plan")
    console.see("the lab has no network typo")
    console.inspect("wizard-machines-blocked")

    console.click("Back", "Back")
    console.submit({"Network": "site"}, "Next")
    console.click("Show the plan")
    assert "cannot create the machines" not in console.text()
    console.see("The provider creates 4 virtual machines.")
    console.inspect("wizard-machines-plan")
    console.click("Create the cluster")
    console.see("has not used its token yet", seconds=120)
    assert "Standby" not in console.text()
    console.inspect("cluster-of-machines")
    control_plane, workers = hub.call("GET", f"{API}/namespaces/cloud/edgeclusters/ulm")["spec"]["pools"]
    assert (control_plane["replicas"], workers["minReplicas"], workers["maxReplicas"]) == (3, 1, 4)
    assert [host.user_data["corbel"]["name"] for host in webhook.hosts.values()] == ["ulm-control-plane-1"]
