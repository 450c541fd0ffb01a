"""KubeVirt runs a virtual machine that the console creates, and moves it live while every host takes an OS upgrade.

QEMU emulates the guest's processor. The screenshots are in .build/screenshots/virtual-machines."""

import copy
import json
import time
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, PROFILE, control_plane, resource
from corbel_dev.lab.traffic import fetch

from .. import guest
from ..reference import bundle, profiles
from ..scenario import NEXT_SYSTEM, PROVISIONING, SOON, Scenario
from .local_ui import browser

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]
VERSION = "1.0.1"
LIST = f"/clusters/default/{CLUSTER}/workloads/virtual-machines"
COMPONENTS = ["api", "controller", "handler", "launcher"]
PORT = 30081
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "erp", "namespace": "default"},
    "spec": {"type": "NodePort", "selector": {"vm.kubevirt.io/name": "erp"}, "ports": [{"port": 80, "nodePort": PORT}]},
}


def blocker() -> str:
    has_pack = bundle.CONTENT and any(bundle.CONTENT.glob("packs/kubevirt-*.yaml"))
    return "" if has_pack else "needs `CONTENT=DIR` with KubeVirt"


def prepare(directory: Path):
    guest.layout()


def run(test: Scenario):
    hosts = create_cluster(test)
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        page.open("/setup")
        page.set_up(test.lab.hub.log.read_text())
        boot = create_machine(test, page)
        show_screen(test, page)
        migrate(test, page, boot)
    upgrade(test, hosts, boot)
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        page.sign_in("admin")
        restart(test, page, boot)
        create_with_disk(test, page)


def kubevirt_layer() -> dict:
    """Returns the layer of the example, for hosts without KVM."""
    example = profiles.read(profiles.EXAMPLES / "profiles/core-add-ons.yaml")[0]["spec"]
    layer = copy.deepcopy(next(layer for layer in example["layers"] if layer["name"] == "kubevirt"))
    # The example also requires the modules of KVM, and lists images of features that the scenario does not use.
    images = [f"quay.io/kubevirt/virt-{name}:v{layer['pack']['version']}" for name in COMPONENTS] + [guest.IMAGE]
    layer["values"] = json.dumps({"pack": {"content": {"images": [{"image": image} for image in images]}}})
    manifest = layer["manifests"][0]
    manifest["content"] = manifest["content"].replace(
        "  configuration:\n", "  configuration:\n    developerConfiguration: {useEmulation: true}\n"
    )
    return layer


def create_cluster(test: Scenario):
    hub, layer = test.lab.hub, kubevirt_layer()
    version = layer["pack"]["version"]
    hub.corbel(
        "pack", "push", bundle.content(f"packs/kubevirt-{version}.yaml"), "--name=kubevirt", f"--pack-version={version}"
    )
    bundle.push_images(hub)
    hub.corbel("image", "push", guest.layout(), guest.IMAGE)
    profile = hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"]
    layers = [item for item in profile["layers"] if item["name"] != "monitoring"] + [layer]
    hub.apply(resource("ClusterProfile", f"{PROFILE}-{VERSION}", profile | {"version": VERSION, "layers": layers}))
    hosts = test.start_hosts(3)
    test.create_cluster([control_plane(hosts)], profiles=[{"name": PROFILE, "version": VERSION}])
    phase = ["get", "kubevirt", "kubevirt", "-n", "kubevirt", "-o", "jsonpath={.status.phase}"]
    test.expect(
        "KubeVirt is deployed", lambda: ((seen := test.lab.site.kubectl(*phase)) == "Deployed", seen), PROVISIONING
    )
    return hosts


def instance(test: Scenario) -> dict:
    return test.lab.site.get("/apis/kubevirt.io/v1/namespaces/default/virtualmachineinstances/erp")


def expect_boot(test: Scenario, what: str, is_expected=bool) -> str:
    """Waits until the guest responds with the expected ID of its boot, and returns that ID."""
    seen = []

    def responds():
        seen.append(fetch(test.lab.hosts["host-1"].address, PORT).strip())
        return is_expected(seen[-1]), seen[-1]

    test.expect(what, responds, 2 * SOON)
    return seen[-1]


def create_machine(test: Scenario, page) -> str:
    page.open(LIST)
    page.click("Create")
    page.fill(
        {
            "Name": "erp",
            "Image": guest.IMAGE,
            "Memory in GiB": "1",
            "Disk in GiB": "",
            "SSH public key": "ssh-ed25519 AAAA ada",
        }
    )
    page.inspect("machine-new")
    page.click("Create")
    test.lab.site.kubectl("create", "-f", "-", input=json.dumps(SERVICE))
    boot = expect_boot(test, "the virtual machine boots, and serves requests")
    page.see(f"Running {instance(test)['status']['nodeName']}", within="Virtual machines")
    page.inspect("machines")
    return boot


def show_screen(test: Scenario, page):
    page.click("Screen")
    page.press("Connect")
    page.wait(
        "the guest's screen is drawn",
        lambda: (
            guest.GREEN
            == page.script("""
        const canvas = document.querySelector(".stream canvas")
        return canvas?.width && canvas.getContext("2d").getImageData(300, 200, 1, 1).data.slice(0, 3).join()""")
        ),
    )
    page.inspect("machine-screen")
    test.check("the console shows its screen", True)


def migrate(test: Scenario, page, boot: str):
    before = instance(test)["status"]["nodeName"]
    page.open(LIST)
    page.click("Migrate", "Migrate")
    test.expect(
        "the console moves it to another host",
        lambda: ((now := instance(test)["status"]["nodeName"]) != before, now),
        2 * SOON,
    )
    page.see(f"Running {instance(test)['status']['nodeName']}", within="Virtual machines")
    expect_boot(test, "the guest has not restarted", boot.__eq__)


def upgrade(test: Scenario, hosts, boot: str):
    system, start = systems.system(**NEXT_SYSTEM), time.monotonic()
    test.roll_out(test.propose(test.lab.system_change(system)))
    test.expect_system(hosts, system, "B")
    test.check_rebooted_in_turn(hosts, since=start)
    migrations = test.lab.site.items("/apis/kubevirt.io/v1/virtualmachineinstancemigrations")
    phases = [field(item, "status", "phase") for item in migrations if "evacuation" in item["metadata"]["name"]]
    test.check("the drains have moved the virtual machine", "Succeeded" in phases, phases)
    expect_boot(test, "the guest has not restarted", boot.__eq__)


def restart(test: Scenario, page, boot: str):
    page.open(LIST)
    page.click("Stop", "Stop")
    page.see("Stopped", within="Virtual machines", seconds=SOON)
    page.click("Start", "Start")
    expect_boot(test, "the console stops and starts it", boot.__ne__)


def create_with_disk(test: Scenario, page):
    page.open(LIST)
    page.click("Create")
    page.fill({"Name": "archive", "Image": guest.IMAGE})
    page.click("Create")
    page.see("archive", within="Virtual machines")
    # The cluster has no CDI.
    page.see("creating DataVolumes", within="Virtual machines")
    page.inspect("machines-without-cdi")
    machine = test.lab.site.get("/apis/kubevirt.io/v1/namespaces/default/virtualmachines/archive")
    source = machine["spec"]["dataVolumeTemplates"][0]["spec"]["source"]
    test.check(
        "KubeVirt accepts one with a disk, which only CDI could fill", source["registry"]["pullMethod"] == "node"
    )
