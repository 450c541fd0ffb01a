"""A virtual machine with the recipe debian-12 joins as a worker and commits a new OS image. It needs QEMU."""

import json
import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

from lab import network, systems
from lab.api import field
from lab.lab import CORBEL_API, PROFILE, Lab, control_plane, edge_cluster, resource
from lab.shell import run as run_command
from scenario import ROLLOUT, Scenario

REAL_PERIODS = True
# It needs an idle machine.
ON_REQUEST = True
OLD, NEW = SYSTEMS = [{"version": version, "recipe": "debian-12"} for version in ["2.0.0", "2.1.0"]]
WORKER = "machine-1"


def run(test: Scenario):
    lab, old, new = test.lab, systems.system(**OLD), systems.system(**NEW)
    lab.hub.publish(old)
    control = lab.add_host(old)
    with virtual_machine(lab, old) as console:
        test.expect("both hosts register", lambda: (len(lab.registered_hosts()) == 2, lab.registered_hosts()), 600)
        pools = [control_plane([control]), {"name": "workers", "role": "worker", "hosts": [WORKER]}]
        profiles = [{"name": PROFILE, "version": old.version}]
        lab.hub.apply(profile(lab, old), edge_cluster(pools, profiles=profiles, update={"validateTimeout": "20m"}))
        test.expect_green([control.name, WORKER], ROLLOUT)

        test.roll_out(test.propose(lab.system_change(new)), "--downtime")
        test.expect_green([control.name, WORKER], ROLLOUT)
        slots = field(test.host_machines()[WORKER], "status", "slots")
        state = (slots["booted"], slots["committed"], slots["b"]["digest"])
        test.check("the worker has committed the new OS image", state == ("B", "B", f"sha256:{new.digest}"), slots)
        boots = "".join(re.findall(r"Corbel: starting slot ([AB])", console.read_text(errors="replace")))
        test.check("GRUB has started each slot once", boots == "AB", boots)


def profile(lab: Lab, system: systems.System) -> dict:
    """Returns the lab's profile with this system, and without add-ons, which would only slow the emulator down."""
    spec = lab.hub.api.items(f"{CORBEL_API}/clusterprofiles")[0]["spec"]
    spec["version"] = spec["layers"][0]["pack"]["version"] = system.version
    spec["layers"] = [layer for layer in spec["layers"] if layer["type"] != "addon"]
    return resource("ClusterProfile", f"{PROFILE}-{system.version}", spec)


@contextmanager
def virtual_machine(lab: Lab, system: systems.System):
    """Runs a machine on the site's network while the block runs. Provides the file with its console."""
    disk, console = create_disk(lab, system), lab.directory / f"{WORKER}.log"
    run_command("ip", "tuntap", "add", WORKER, "mode", "tap")
    run_command("ip", "link", "set", WORKER, "master", network.BRIDGE, "up")
    command = f"""
        qemu-system-x86_64 -machine pc,graphics=off -accel tcg -cpu Nehalem -smp 2 -m 3072 -nodefaults -display none
        -device virtio-rng-pci -netdev tap,id=net,ifname={WORKER},script=no,downscript=no
        -device virtio-net-pci,netdev=net,romfile=,mac={network.mac_address(2)}
    """.split() + ["-drive", f"if=virtio,format=raw,cache=unsafe,file={disk}", "-serial", f"file:{console}"]
    with subprocess.Popen(command) as qemu:
        try:
            yield console
        finally:
            qemu.kill()
            disk.unlink()


def create_disk(lab: Lab, system: systems.System) -> Path:
    hub = {"url": lab.hub.url, "ca": lab.hub.ca.read_text(), "token": lab.hub.corbel("token", "create").strip()}
    port = {"name": "eth0", "addresses": [f"{network.host_address(2)}/24"]}
    user_data = {
        "corbel": {"name": WORKER, "hub": hub, "site": {"interfaces": [port]}},
        "install": {"system": {"size": 1024}, "grub_options": {"extra_cmdline": "net.ifnames=0"}},
    }
    disk = lab.directory / f"{WORKER}.raw"
    lab.hub.corbel("image", "disk", "--os-image", system.image, "--user-data", "-", "--size", "20", "--out", disk,
                   input=json.dumps(user_data))
    return disk
