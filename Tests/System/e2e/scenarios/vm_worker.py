"""A virtual machine with the recipe debian-12 joins as a worker and commits a new OS image. It needs QEMU."""

import json
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.lab import PROFILE, Lab, control_plane, edge_cluster

from .. import emulated
from ..scenario import ROLLOUT, Scenario

REAL_PERIODS = True
# It needs an idle machine.
ON_REQUEST = True
SYSTEMS = [{"version": version, "recipe": "debian-12"} for version in ["2.0.0", "2.1.0"]]


def run(test: Scenario):
    lab, (old, new) = test.lab, (systems.system(**each) for each in SYSTEMS)
    lab.hub.publish(old)
    control = lab.add_host(old, settings=systems.lab_files())
    with emulated.machine(write_disk(lab, old), emulated.REAL_TIME) as console:
        test.expect("both hosts register", lambda: (len(lab.registered_hosts()) == 2, lab.registered_hosts()), 600)
        pools = [control_plane([control]), {"name": "workers", "role": "worker", "hosts": [emulated.NAME]}]
        profiles = [{"name": PROFILE, "version": old.version}]
        lab.hub.apply(lab.bare_profile(old), edge_cluster(pools, profiles=profiles, update={"validateTimeout": "40m"}))
        test.expect_green([control.name, emulated.NAME], ROLLOUT)

        test.roll_out(test.propose(lab.system_change(new)), "--downtime")
        test.expect_green([control.name, emulated.NAME], ROLLOUT)
        emulated.expect_system(test, console, new, boots="AB")


def write_disk(lab: Lab, system: systems.System, **settings) -> Path:
    hub = {"url": lab.hub.url, "ca": lab.hub.ca.read_text(), "token": lab.hub.corbel("token", "create").strip()}
    install = {"system": {"size": 1024}, "grub_options": {"extra_cmdline": "net.ifnames=0"}} | settings
    disk = lab.directory / f"{emulated.NAME}.raw"
    options = ["--os-image", system.image, "--user-data", "-", "--size", "20", "--out", disk]
    lab.hub.corbel("image", "disk", *options, input=json.dumps(emulated.user_data(hub=hub) | {"install": install}))
    return disk
