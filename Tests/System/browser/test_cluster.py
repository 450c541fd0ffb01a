"""The life of a real cluster, in the console alone. The tests are its steps, in order.

Each step starts from the fleet's page, so the next one runs even if it fails. With `KEEP_LAB=1` the lab stays up, and
a later run continues with it."""

import os
import re

import pytest

from . import shop
from .crawl import crawl
from .shop import FIRST_VERSION, NEXT_VERSION, at_site

pytestmark = pytest.mark.lab
# Time limits in seconds. They are several times what two cores need, since only a failure reaches them.
SOON, JOINING, ROLLOUT = 240, 600, 1200
CLUSTER = "shop-1"
KUBECONFIG = shop.DIRECTORY / "downloaded.kubeconfig"


@pytest.fixture(scope="module")
def lab(request):
    keeps = bool(os.environ.get("KEEP_LAB"))
    process = None if shop.is_running() else shop.start(outlives_tests=keeps)
    # The second machine boots while the first becomes a cluster.
    at_site("switch_on", 2, FIRST_VERSION)
    failures = request.session.testsfailed
    yield
    if request.session.testsfailed > failures:
        at_site("save_logs")
    if not keeps:
        at_site("stop")
        assert not process or process.wait(120) == 0


@pytest.fixture
def console(lab, browser):
    browser.url = at_site("url")
    browser.open("/")
    if browser.offers("Set up the administrator"):
        browser.click("Set up the administrator")
        browser.set_up(at_site("hub_output"))
    elif not browser.user:
        browser.sign_in("admin")
    return browser


def open_cluster(console, *tabs: str):
    console.click("Fleet", CLUSTER, *tabs)


def kubectl(*words: str) -> str:
    return at_site("kubectl", KUBECONFIG, *words)


def expect_free(console, host: str):
    console.click("Hosts")
    console.see("Free", within=host, seconds=SOON)


def expect_ready(console, *hosts: str):
    """Waits until the console and Kubernetes both have exactly these hosts, and they are ready."""
    open_cluster(console)
    console.wait(
        f"the cluster consists of {hosts}",
        lambda: (
            console.texts(".host-tile strong") == list(hosts)
            and f"Hosts ready {len(hosts)} of {len(hosts)}" in console.text()
            and "Healthy" in console.text("Node heartbeat")
        ),
        JOINING,
    )
    if KUBECONFIG.exists():
        console.wait(
            f"kubectl lists {hosts} as ready",
            lambda: (
                [line.split()[:2] for line in kubectl("get", "nodes", "--no-headers").splitlines()]
                == [[host, "Ready"] for host in hosts]
            ),
            SOON,
        )


def save_layer(console, layer: str, values: dict, name: str):
    """Edits a layer of the profile, and opens the update that the cluster gets."""
    console.click("Profiles", "lab", "Edit", layer)
    console.submit(values, "Review changes")
    assert "Gets an update" in console.text("Clusters"), console.text()
    console.inspect(f"lab-{name}-edited")
    console.click("Save")
    open_cluster(console)
    console.see("Pending approval. Requested by", seconds=SOON)
    console.click("Review the update")


def expect_completed(console):
    console.wait("the rollout ends", lambda: console.status in ("Completed", "Halted", "Aborted"), ROLLOUT)
    assert console.status == "Completed", console.text()
    assert "Approved by admin" in console.text("Rollout")


def test_create_the_cluster(console):
    expect_free(console, "host-1")
    console.click("Fleet", "Create cluster")
    console.submit({"Name": CLUSTER, "Profile": "lab 1.0.0"}, "Next")
    console.click("Next")
    console.fill({"host-1": True}, within="Control plane")
    console.click("Next")
    console.submit({"Virtual IP or DNS name": "192.0.2.10", "Pod addresses": "10.244.0.0/16"}, "Show the plan")
    console.inspect("lab-plan")
    console.click("Create the cluster")
    console.inspect("lab-provisioning")
    console.see("Controllers run at the site", seconds=JOINING)
    expect_ready(console, "host-1")


def test_read_its_health(console):
    open_cluster(console)
    for check in ["Node heartbeat", "Pod status", "Profile drift", "etcd health"]:
        console.see("Healthy", within=check, seconds=SOON)
    # Each host of the lab reports the load of the whole machine.
    console.wait(
        "the usage is reported", lambda: re.search("Healthy|Degraded", console.text("Resource utilization")), SOON
    )
    assert "etcd leader" in console.text("host-1") and f"Slot A, booted {FIRST_VERSION}" in console.text("host-1")


def test_download_a_kubeconfig_and_use_it(console):
    open_cluster(console, "Download Kubeconfig")
    console.fill({"Directly": True})
    KUBECONFIG.write_bytes(console.download("Download", f"{CLUSTER}.kubeconfig").read_bytes())
    assert re.search(r"host-1 +Ready", kubectl("get", "nodes"))
    console.wait(
        "nginx and Prometheus run",
        lambda: (
            {"web", "monitoring"} <= set(re.findall(r"^(\S+) .* Running", kubectl("get", "pods", "-A"), re.MULTILINE))
        ),
        SOON,
    )


def test_change_a_value_of_the_profile(console):
    save_layer(console, "web", {"Values as YAML": "replicas: 2\n"}, "value")
    assert "3" in console.texts(".diff del") and "2" in console.texts(".diff ins"), console.text()
    assert "No hosts are affected" in console.text("Impact")
    console.wait("the hub has rehearsed it", lambda: "Do not wait for the rehearsal" not in console.text(), SOON)
    console.inspect("lab-value-diff")
    console.click("Approve this change")
    expect_completed(console)
    assert kubectl("get", "deployment/web", "-n", "web", "-o", "jsonpath={.spec.replicas}") == "2"


def test_add_a_node(console):
    expect_free(console, "host-2")
    open_cluster(console, "Machine Pools", "Add a worker pool")
    console.submit({"Name": "workers", "host-2": True}, "Show the plan")
    assert "Joins" in console.text("host-2")
    console.inspect("lab-add-plan")
    console.click("Add the pool")
    expect_ready(console, "host-1", "host-2")


def test_review_an_upgrade_of_the_system_and_approve_it(console):
    save_layer(console, "os", {"Version of the pack system": NEXT_VERSION}, "system")
    assert "Repave" in console.text("Impact") and NEXT_VERSION in console.text("Layer os")
    console.wait("the rehearsal is drawn", lambda: console.texts("rect.expected"), SOON)
    console.inspect("lab-system-diff")
    # The only control-plane host reboots.
    console.submit({"I approve the downtime": True}, "Approve this change")
    console.see("The change is approved")


def test_watch_the_rollout(console):
    open_cluster(console, "Updates")
    console.click(console.texts("tbody a")[0])
    assert console.status != "Pending approval"
    console.wait("a host reboots", lambda: console.texts("rect.step-reboot") or console.status == "Halted", ROLLOUT)
    console.inspect("lab-rollout")
    expect_completed(console)
    assert len(console.texts(".rollout svg > g:has(rect.step-reboot)")) == 2, "each host has a lane"
    console.inspect("lab-rollout-completed")
    expect_ready(console, "host-1", "host-2")
    for host in ["host-1", "host-2"]:
        console.see(f"Slot A, inactive {FIRST_VERSION} Slot B, booted {NEXT_VERSION}", within=host, seconds=SOON)
        assert at_site("booted_slots", host) == "AB"


def test_look_at_every_page(console):
    start = {"fleet": "/", "cluster": f"/clusters/default/{CLUSTER}", "host": "/hosts/default/host-1"}
    for name, _ in crawl(console, start):
        # The other pages do not depend on a real cluster.
        if name.startswith(("fleet", "cluster", "update", "host", "profile", "pack")):
            console.inspect(f"lab-{name}")


def test_replace_a_node_that_has_failed(console):
    at_site("cut_power", "host-2")
    at_site("switch_on", 3, NEXT_VERSION)
    open_cluster(console)
    console.see("host-2", within="Problems", seconds=SOON)
    assert console.status in ("Degraded", "Unhealthy", "Needs attention")
    console.inspect("lab-cluster-degraded")

    expect_free(console, "host-3")
    open_cluster(console, "Machine Pools", "Replace host-2")
    console.submit({"host-3": True}, "Show the plan")
    assert "Leaves" in console.text("host-2") and "Joins" in console.text("host-3")
    console.inspect("lab-replace-plan")
    console.click("Replace the host", "Hosts", "host-2", "Revoke")
    console.submit({"Type host-2 to confirm": "host-2"}, "Revoke host-2")
    expect_ready(console, "host-1", "host-3")


def test_remove_a_node(console):
    open_cluster(console, "Machine Pools", "Remove host-3", "Show the plan")
    assert "cordoned and drained" in console.text() and "Leaves" in console.text("host-3")
    console.click("Remove the hosts")
    expect_ready(console, "host-1")
    expect_free(console, "host-3")
