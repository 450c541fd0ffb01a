"""Machines that are installed with nobody beside them."""

import json

from corbel_dev.lab.bmc import Controllers
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import resource

from .images import NEIGHBOUR
from .machine import create_disk, switch
from .testbed import DEAD_TIME_SERVER, DISK_SIZE, HUB_ADDRESS, MIB

NAME, MAC = "till", "00:00:5e:00:53:04"


def test_network_install(site):
    """Redfish switches a blank machine on, which boots from a neighbour. Then a virtual CD installs it again."""
    image = site.images.file(NEIGHBOUR)
    options, base = {"install": {"system": {"size": image.stat().st_size // MIB + 8}}}, site.directory / "base.qcow2"
    source = ["--os-image", image, "--user-data", "-"]
    site.corbel(
        "image", "iso", *source, "--push", "--out", site.directory / "neighbour-1.0.0.iso", input=json.dumps(options)
    )
    site.corbel(
        "image",
        "disk",
        *source,
        "--format",
        "qcow2",
        "--size",
        DISK_SIZE >> 30,
        "--out",
        base,
        input=json.dumps(options | {"corbel": {"hub": {"ca": site.hub.ca.read_text()}}}),
    )

    with (
        site.host("neighbour", is_installed=False) as neighbour,
        site.machine(NAME, is_second=True) as machine,
        switch(neighbour.machine),
    ):
        neighbour.machine.disks = [create_disk(neighbour.machine.directory / "clone.qcow2", DISK_SIZE, base)]
        neighbour.machine.switch_ports, machine.switch_ports = [1], [4]
        machine.switch, machine.has_uplink, machine.has_uefi = neighbour.machine.switch, False, True
        machine.disks = [create_disk(machine.directory / "disk.qcow2", DISK_SIZE)]

        def obey(_, system: dict):
            # The emulator keeps its boot source, as some controllers do, so each boot starts the installer's GRUB.
            machine.boots_from_network = system.get("boot_device") == "Pxe"
            machine.cds = [cd for cd, _, _ in system.get("boot_image", {}).values() if cd]
            if machine.is_on != (system["power_state"] == "On"):
                machine.power_off() if machine.is_on else machine.power_on()

        def install(*words: str) -> dict:
            settings = json.dumps({"corbel": {"site": {"ntpServers": [DEAD_TIME_SERVER]}}})
            site.corbel(
                "host",
                "install",
                *words,
                "--via",
                neighbour.name,
                "--installer",
                "neighbour-1.0.0",
                "--hub-url",
                f"https://{HUB_ADDRESS}:{site.hub.port}",
                "--timeout",
                "30m",
                "--user-data",
                "-",
                input=settings,
                timeout=2000,
                cwd=site.directory,
            )
            return json.loads(site.corbel("get", "edgehosts", NAME, "-o", "json"))

        with Controllers(
            site.directory / "bmc", [NAME], obey, address=HUB_ADDRESS, listen="127.0.0.1", are_on=False
        ) as bmcs:
            host = resource("EdgeHost", NAME, {"bmc": bmcs.spec(NAME)})
            site.corbel("apply", "-f", "-", input=documents([bmcs.secret(), host]))
            neighbour.start()
            neighbour.machine.wait_for_text("connected to the hub")
            first = install(f"{NAME}={MAC}")
            assert "iPXE" in machine.output() and first["spec"]["approved"]
            neighbour.machine.wait(
                "the neighbour has stopped serving",
                lambda: (
                    not neighbour.machine.run(
                        "grep -slx dnsmasq /proc/*/comm; ls /var/lib/corbel | grep installers; true"
                    )
                ),
            )

            machine.run("touch /var/lib/corbel/old && sync")
            second = install(NAME, "--confirm", NAME, "--listen", "127.0.0.1")
            assert second["metadata"]["uid"] == first["metadata"]["uid"]
            assert second["status"]["publicKeyDigest"] != first["status"]["publicKeyDigest"]
            assert machine.output().count("CORBEL IS NOW INSTALLED") == 2 and not machine.cds
            machine.run("test ! -e /var/lib/corbel/old")
