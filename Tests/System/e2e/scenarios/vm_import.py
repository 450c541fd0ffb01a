"""At a site without a route to anywhere else, the console imports a guest from an OVA file, and the guest boots.

The guest is then deleted, and restored from the backups of its disks.
QEMU emulates the processors of the guest and of virt-v2v. The screenshots are in .build/screenshots/vm-import."""

import re
from pathlib import Path

from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.traffic import fetch

from ..kubevirt import site, vmware
from ..scenario import PROVISIONING, SOON, Scenario
from . import snapshots

ON_REQUEST = True
blocker = site.blocker


def prepare(directory: Path):
    site.prepare()
    vmware.archive()
    vmware.converter()


def run(test: Scenario):
    with snapshots.bucket(test):
        create_cluster(test)
        with site.console(test, is_first=True) as page:
            refuse(test, page)
            inspect(test, page)
            convert(test, page)
            finish(test, page)
        restore(test)


def create_cluster(test: Scenario, count: int = 1):
    test.lab.hub.corbel("image", "push", vmware.converter(), vmware.IMAGE)
    test.lab.hub.apply(snapshots.CREDENTIALS)
    backup = {"s3": snapshots.S3, "volumes": {"selector": "backup=true"}}
    return site.create(test, count, site.example_layers("vm-migration.yaml").values(), backup=backup)


def begin(page, name: str, fields: dict):
    page.open(site.LIST)
    page.click("Import from VMware")
    page.fill({"Name": name, "Space for the file in GiB": "1", **fields})
    page.inspect("import-new")
    page.click("Continue")


def leftovers(test: Scenario):
    kinds = "configmaps,secrets,jobs,pods,datavolumes,persistentvolumeclaims,virtualmachines"
    seen = test.lab.site.kubectl("get", kinds, "--selector=corbel.dev/vm-import", "-o", "name")
    return not seen, seen


def refuse(test: Scenario, page):
    fields = {"URL": "vpx://192.0.2.11:9/shops/esxi-1", "Name in vCenter": "-v", "User of vCenter": "ada@example.com"}
    begin(page, "absent", {"vCenter (preview)": True, "Password": "hunter2", **fields})
    page.see("The inspection has failed", seconds=2 * SOON)
    page.inspect("import-failed")
    test.check("a vCenter that does not respond is reported", "192.0.2.11" in page.text(), page.text())
    page.click("Cancel import")
    page.submit({"Type absent to confirm": "absent"}, "Cancel import")
    test.expect("a cancelled import leaves nothing", lambda: leftovers(test))


def inspect(test: Scenario, page):
    begin(page, "wiki", {})
    site.upload(page, "OVA file", vmware.archive())
    page.see("Disk 2", seconds=PROVISIONING)
    found = ["debian 12", "BIOS", "805 MB", "67.1 MB", '"Shop floor", and keeps the address 00:50:56:00:00:52']
    test.check("the console shows what virt-v2v has found", all(text in page.text() for text in found), page.text())


def convert(test: Scenario, page):
    page.fill({"Disk 1": site.LOCAL, "Disk 2": site.SHARED, "Interface 2": site.NETWORK})
    page.inspect("import-choices")
    page.click("Convert")
    page.see("to run on KVM", seconds=PROVISIONING)
    page.inspect("import-converting")
    test.check("it shows the progress", True)
    page.see("The guest is converted", seconds=PROVISIONING)
    page.inspect("import-converted")


def expect_guest(test: Scenario):
    test.expect(
        "the guest boots, and serves its second disk in the site's network",
        lambda: ((seen := fetch(vmware.ADDRESS, 80, "/data/page")) == vmware.PAGE, seen),
        2 * SOON,
    )
    test.check("it has its MAC address", fetch(vmware.ADDRESS, 80, "/address").strip() == "00:50:56:00:00:52")


def finish(test: Scenario, page):
    page.submit({"Start the machine": True}, "Finish")
    expect_guest(test)
    test.expect("the OVA file and the Jobs are gone", lambda: leftovers(test))
    page.inspect("imported")


def restore(test: Scenario):
    hub, kubectl = test.lab.hub, test.lab.site.kubectl
    kubectl("label", "-n", "default", "pvc", "--all", "backup=true")
    test.expect(
        "the site backs up both disks",
        lambda: (len(re.findall(r"default/wiki\S* +\d", seen := hub.corbel("volume", "list", CLUSTER))) == 2, seen),
        PROVISIONING,
    )
    kubectl("delete", "-n", "default", "vm", "wiki")
    test.expect("the guest is deleted with its disks", lambda: (not (seen := kubectl("get", "pvc", "-oname")), seen))
    hub.corbel("volume", "restore", CLUSTER, "default/wiki", "--vm", "--timeout", "8m")
    expect_guest(test)
