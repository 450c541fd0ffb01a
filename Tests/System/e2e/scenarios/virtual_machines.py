"""The console creates guests of KubeVirt from uploads. One keeps writing to its disk while every host is upgraded.

QEMU emulates the guests' processors. The screenshots are in .build/screenshots/virtual-machines."""

import itertools
import threading
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.traffic import fetch

from ..kubevirt import guest, site
from ..scenario import NEXT_SYSTEM, SOON, Scenario

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]
ERP, TILL = guest.ADDRESSES["BIOS"], guest.ADDRESSES["UEFI"]
blocker = site.blocker


def prepare(directory: Path):
    site.prepare()


def run(test: Scenario):
    hosts = site.create(test, 3)
    with site.console(test, is_first=True) as page:
        install(test, page)
        delete(test, page)
        boot = create_from_disk(test, page)
        show_screen(test, page)
        migrate(test, page, boot)
    with writing() as acknowledged:
        upgrade(test, hosts, boot)
    with site.console(test) as page:
        restart(test, page, boot)
    check_disk(test, acknowledged)


def instance(test: Scenario) -> dict:
    return test.lab.site.get("/apis/kubevirt.io/v1/namespaces/default/virtualmachineinstances/erp")


def expect_boot(test: Scenario, what: str, is_expected=bool, address: str = ERP) -> str:
    """Waits until a guest responds in the site's network with the expected ID of its boot, and returns that ID."""
    seen = []

    def responds():
        seen.append(fetch(address, 80).strip())
        return is_expected(seen[-1]), seen[-1]

    test.expect(what, responds, 2 * SOON)
    return seen[-1]


def install(test: Scenario, page):
    page.open(site.LIST)
    page.click("Create")
    page.fill({"Name": "till", "Memory in MiB": "256", "Firmware": "UEFI", "An installer's ISO": True})
    page.submit({"Storage class": site.LOCAL, "Disk in GiB": "1", "Space for the ISO in GiB": "1"}, "Create")
    site.upload(page, "Disk image or ISO", guest.files() / "guest.iso")
    page.see("Cannot migrate", seconds=2 * SOON)
    page.click("Edit")
    page.fill({"Memory in MiB": "320", "New interface": site.NETWORK, "New disk in GiB": "1"})
    page.inspect("machine-edit")
    page.click("Save")
    page.see("take effect at the next start", seconds=SOON)
    page.click("Restart", "Restart")
    expect_boot(test, "UEFI boots an uploaded ISO, with the interface that an edit has added", address=TILL)
    page.see("disk-2")
    page.inspect("machine-installer")


def delete(test: Scenario, page):
    page.click("Delete")
    page.see("is deleted, with all its data")
    page.inspect("machine-delete")
    page.submit({"Type till to confirm": "till"}, "Delete")
    test.expect(
        "its deletion removes its disks",
        lambda: (not (seen := test.lab.site.kubectl("get", "vm,pvc", "-o", "name")), seen),
    )


def create_from_disk(test: Scenario, page) -> str:
    page.open(site.LIST)
    page.click("Create")
    page.fill({"Name": "erp", "Memory in MiB": "256", "Storage class": site.SHARED, "Disk in GiB": "1"})
    page.fill({"Second interface": site.NETWORK, "SSH public key": "ssh-ed25519 AAAA ada"})
    page.inspect("machine-new")
    page.click("Create")
    site.upload(page, "Disk image or ISO", guest.files() / "guest.qcow2")
    boot = expect_boot(test, "BIOS boots an uploaded disk, and the guest serves the site's network")
    page.see(instance(test)["status"]["nodeName"], within="Machine")
    page.inspect("machine")
    page.open(site.LIST)
    page.see("Running", within="Virtual machines")
    page.inspect("machines")
    return boot


def show_screen(test: Scenario, page):
    page.click("erp", "Screen")
    page.press("Connect")
    pixel = """
        const canvas = document.querySelector(".stream canvas")
        return canvas?.width && canvas.getContext("2d").getImageData(300, 200, 1, 1).data.slice(0, 3).join()"""
    page.wait("the guest's screen is drawn", lambda: page.script(pixel) == guest.GREEN)
    page.inspect("machine-screen")
    test.check("the console shows its screen", True)


def migrate(test: Scenario, page, boot: str):
    before = instance(test)["status"]["nodeName"]
    page.open(f"{site.LIST}/default/erp")
    page.click("Migrate", "Migrate")
    test.expect(
        "the console moves it to another host",
        lambda: ((now := instance(test)["status"]["nodeName"]) != before, now),
        2 * SOON,
    )
    expect_boot(test, "the guest has not restarted", boot.__eq__)


@contextmanager
def writing():
    """Has the guest write a number each second. Yields the times of those that it has synced, by number."""
    acknowledged, stop = {}, threading.Event()

    def write():
        for number in itertools.count(1):
            with suppress(LabError):
                if fetch(ERP, 80, f"/cgi-bin/write?{number}") == "written":
                    acknowledged[number] = time.monotonic()
            if stop.wait(1):
                return

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield acknowledged
    finally:
        stop.set()
        thread.join()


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
    page.open(f"{site.LIST}/default/erp")
    page.click("Stop", "Stop")
    page.wait("it has stopped", lambda: not test.lab.site.kubectl("get", "vmi", "-o", "name"), SOON)
    page.click("Start", "Start")
    expect_boot(test, "the console stops and starts it", boot.__ne__)


def check_disk(test: Scenario, acknowledged: dict[int, float]):
    lost = acknowledged.keys() - map(int, fetch(ERP, 80, "/cgi-bin/read").split())
    pause = max(later - earlier for earlier, later in itertools.pairwise(acknowledged.values()))
    test.say(f"the longest pause between {len(acknowledged)} writes was {pause:.0f} s")
    test.check(
        "the disk has every write that the guest acknowledged", len(acknowledged) > 60 and not lost, sorted(lost)
    )
