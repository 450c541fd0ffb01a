"""An appliance manages another site, is upgraded, rolls back with its data, and is restored on a new machine."""

import re
from pathlib import Path

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CORBEL_API, control_plane, edge_cluster, first_wait, health

from .. import checks, processes
from ..scenario import PROVISIONING, SOON, Scenario
from ..technician import FIRST_SYSTEM, HUB_URL, NEXT_SYSTEM, Technician, create_bundles
from .local_ui import browser

ON_REQUEST = EMPTY_HUB = True
BROKEN_SYSTEM = {"version": "1.2.0", "hub": True, "broken": True}
SYSTEMS = [FIRST_SYSTEM, NEXT_SYSTEM, BROKEN_SYSTEM]
# The other site. The appliance's own cluster has the lab's usual name.
BRANCH = "branch"
RECOVERY_KEY = "corbel-recovery.key"


def run(test: Scenario):
    bundle, upgrade, broken, _ = create_bundles(test, SYSTEMS)
    with browser(test) as page:
        user = Technician(test, page)
        appliance = user.install()
        user.start_hub(appliance)
        user.import_bundle(bundle)
        user.define(update={"validateTimeout": "4m"})
        user.create([appliance], {"Virtual IP": network.VIRTUAL_IP})
        branch = create_branch(test)
        before = processes.Snapshot([branch])

        test.expect_phase(start_upgrade(user, appliance, upgrade, NEXT_SYSTEM))
        test.expect_system([appliance], systems.system(**NEXT_SYSTEM), "B")
        test.expect_green([appliance.name])
        expect_managed(test)
        backup = back_up(user, appliance)

        test.say("the hub of the next OS image destroys its data")
        test.expect_phase(start_upgrade(user, appliance, broken, BROKEN_SYSTEM), "Halted")
        test.check("the appliance has rolled back", checks.slots(appliance) == "ABAB", checks.slots(appliance))
        expect_managed(test)

        test.say("the appliance is lost")
        appliance.cut_power()
        appliance.disk.remove()
        restore(user, backup)
        expect_managed(test, PROVISIONING)
        checks.check_untouched(test, branch.name, before)


def create_branch(test: Scenario) -> Host:
    host = test.lab.add_host(systems.system(**FIRST_SYSTEM))
    test.expect(f"{host.name} registers at {HUB_URL}", lambda: (host.name in test.lab.registered_hosts(), ""))
    cluster = edge_cluster([control_plane([host])])
    cluster["metadata"]["name"] = BRANCH
    cluster["spec"]["network"]["controlPlaneEndpoint"]["host"] = network.host_address(90)
    test.lab.hub.apply(cluster)
    expect_managed(test, PROVISIONING)
    return host


def expect_managed(test: Scenario, seconds: float = SOON):
    def is_managed():
        cluster = test.lab.hub.api.get(f"{CORBEL_API}/edgeclusters/{BRANCH}")
        is_current = not field(cluster, "metadata", "annotations", "corbel.dev/restored")
        holds = is_current and field(cluster, "status", "owner") == "Site" and health(cluster) == "Green"
        # The status may be old, but only the site can issue a kubeconfig.
        return holds and bool(test.lab.hub.corbel("cluster", "kubeconfig", BRANCH)), first_wait(cluster)

    test.expect("the other site is green, and responds through the appliance", is_managed, seconds)


def start_upgrade(user: Technician, host: Host, bundle: Path, release: dict) -> dict:
    user.visit(host)
    user.import_bundle(bundle)
    update = user.propose(release)
    user.approve(update, host, {"I approve the downtime": True})
    return update


def back_up(user: Technician, host: Host) -> Path:
    page, downloads = user.page, user.lab.directory
    user.visit(host)
    # The hub restarts when an OS image is committed, and until the agent has reached it again, a backup is refused.
    user.expect("State Running")
    page.click("Backup", "Create a backup")
    page.see("The backup has started")
    user.expect("State Done", path="/host/backup", seconds=PROVISIONING)
    page.inspect("backup")
    page.press("Recovery key")
    page.wait("the key is downloaded", (downloads / RECOVERY_KEY).exists, SOON)
    file = downloads / re.search(r"corbel-\S+\.tar\.age", page.text())[0]
    page.press("Download")
    page.wait("the backup is downloaded", lambda: file.exists() and file.stat().st_size, PROVISIONING)
    return file


def restore(user: Technician, backup: Path):
    host = user.install(NEXT_SYSTEM)
    user.visit(host)
    user.page.click("Cluster", "Restore a backup")
    user.page.submit({"Recovery key": backup.with_name(RECOVERY_KEY).read_text().split()[-1]}, "Continue")
    user.page.fill({"File": backup})
    user.page.press("Upload")
    user.finish_upload()
    backup.unlink()
    user.expect("State Running", "Create the cluster", seconds=PROVISIONING)
    # The form has the virtual IP from the backup.
    user.create([host], {})
