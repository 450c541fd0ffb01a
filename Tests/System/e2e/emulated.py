"""A host of the lab that is a virtual machine, and so boots Corbel's own boot loader and kernel. It needs QEMU."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CORBEL_API, PROFILE, Lab, edge_cluster, resource
from corbel_dev.lab.shell import run

from .scenario import Scenario

OLD, NEW = [{"version": version, "recipe": "debian-12"} for version in ["2.0.0", "2.1.0"]]
NAME = "machine-1"
DISK_GIB = 20


def profile(lab: Lab, system: systems.System) -> dict:
    """Returns the lab's profile with this system, and without add-ons, which would only slow the emulator down."""
    spec = lab.hub.api.items(f"{CORBEL_API}/clusterprofiles")[0]["spec"]
    spec["version"] = spec["layers"][0]["pack"]["version"] = system.version
    spec["layers"] = [layer for layer in spec["layers"] if layer["type"] != "addon"]
    return resource("ClusterProfile", f"{PROFILE}-{system.version}", spec)


def create_cluster(lab: Lab, system: systems.System, pools: list[dict], config: dict | None = None):
    """`config` is the cluster's own configuration of kubeadm."""
    layers = [{"name": "k8s", "values": json.dumps({"cluster": {"config": config}})}] if config else []
    profiles = [{"name": PROFILE, "version": system.version, "layers": layers}]
    lab.hub.apply(profile(lab, system), edge_cluster(pools, profiles=profiles, update={"validateTimeout": "40m"}))


@contextmanager
def machine(lab: Lab, system: systems.System, installs: bool = False) -> Iterator[Path]:
    """Runs a machine on the site's network while the block runs. Provides the file with its console.

    If the machine `installs`, it starts with an empty disk and an installer in its CD drive."""
    disk, iso, console = (lab.directory / f"{NAME}.{suffix}" for suffix in ["raw", "iso", "log"])
    source = ["--os-image", system.image, "--user-data", "-"]
    if installs:
        lab.hub.corbel("image", "iso", *source, "--out", iso, input=_user_data(lab))
        run("truncate", "--size", f"{DISK_GIB}G", disk)
    else:
        lab.hub.corbel("image", "disk", *source, "--size", str(DISK_GIB), "--out", disk, input=_user_data(lab))
    run("ip", "tuntap", "add", NAME, "mode", "tap")
    run("ip", "link", "set", NAME, "master", network.BRIDGE, "up")
    command = (
        f"""
        qemu-system-x86_64 -machine pc,graphics=off -cpu Nehalem -smp 2 -m 4096 -nodefaults -display none
        -accel {os.environ.get("ACCELERATOR", "tcg")}
        -device virtio-rng-pci -netdev tap,id=net,ifname={NAME},script=no,downscript=no
        -device virtio-net-pci,netdev=net,romfile=,mac={network.mac_address(2)} -boot order=cd
    """.split()
        + ["-drive", f"if=virtio,format=raw,cache=unsafe,file={disk}", "-serial", f"file:{console}"]
    )
    with subprocess.Popen(command + ["-cdrom", iso] * installs) as qemu:
        try:
            yield console
        finally:
            qemu.kill()
            disk.unlink()
            iso.unlink(missing_ok=True)


def check_upgraded(test: Scenario, console: Path, system: systems.System):
    """Checks that the machine has booted an OS image from its second slot at the first attempt, and committed it."""
    slots = field(test.host_machines()[NAME], "status", "slots")
    state = (slots["booted"], slots["committed"], slots["b"]["digest"])
    test.check("the machine has committed the new OS image", state == ("B", "B", f"sha256:{system.digest}"), slots)
    boots = "".join(re.findall(r"Corbel: starting slot ([AB])", console.read_text(errors="replace")))
    test.check("GRUB has started each slot once", boots == "AB", boots)


def _user_data(lab: Lab) -> str:
    hub = {"url": lab.hub.url, "ca": lab.hub.ca.read_text(), "token": lab.hub.corbel("token", "create").strip()}
    port = {"name": "eth0", "addresses": [f"{network.host_address(2)}/24"]}
    return json.dumps(
        {
            "corbel": {"name": NAME, "hub": hub, "site": {"interfaces": [port]}},
            "install": {"system": {"size": 1024}, "grub_options": {"extra_cmdline": "net.ifnames=0"}},
        }
    )
