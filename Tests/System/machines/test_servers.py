"""Servers with several disks and ports."""

import contextlib
import socket
import subprocess
from pathlib import Path

from corbel_dev.lab.cache import sha256
from corbel_dev.lab.shell import run

from .histories import INSTALLER_OUTCOME
from .images import DEBIAN_13
from .machine import Machine, create_disk, serving, switch
from .testbed import DISK_SIZE, HUB_ADDRESS

TARGET = "iqn.2026-12.dev.corbel:storage"
NETWORK = {
    "version": 2,
    "ethernets": {
        "left": {"match": {"macaddress": "00:00:5e:00:53:01"}, "set-name": "left"},
        "right": {"match": {"path": "pci-0000:00:12.0"}},
    },
    "bonds": {"bond0": {"interfaces": ["left", "right"], "parameters": {"mode": "active-backup", "primary": "left"}}},
    "vlans": {"vlan20": {"id": 20, "link": "bond0", "mtu": 1400}},
    "bridges": {
        "br0": {
            "interfaces": ["vlan20"],
            "addresses": ["198.51.100.7/24", "10.0.2.15/24"],
            "routes": [{"to": "default", "via": HUB_ADDRESS}],
        }
    },
}
# Only frames of VLAN 20 reach the hub.
SWITCH = """
vlan/create 20
port/create 1
port/create 2
port/create 3
vlan/addport 20 1
vlan/addport 20 2
port/setvlan 3 20
"""


def test_storage_server(site):
    """A server with mirrored 4Kn NVMe disks, two data disks, and a bridge on a VLAN on a bond is installed, upgraded
    from Debian 12 to 13, and loses a port and a disk."""
    key = site.directory / "ssh-key"
    run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
    user_data = {
        "install": {"diskSelector": {"type": "nvme"}, "mirror": True},
        "site": {"network": NETWORK, "nodeAddresses": ["10.0.2.0/24"]},
        "users": [{"name": "admin", "ssh_authorized_keys": [key.with_suffix(".pub").read_text().strip()]}],
    }
    with (
        site.host("server", is_installed=False, user_data=user_data) as host,
        switch(host.machine, SWITCH),
        storage_array(host.machine.directory) as (portal, tgtadm),
    ):
        machine = host.machine
        first, second, *data = [machine.disks[0]] + [
            create_disk(machine.directory / f"{name}.qcow2", DISK_SIZE) for name in ["second", "full", "empty"]
        ]
        run("qemu-io", "-c", "write -P 7 5M 1M", data[0])
        digests = list(map(sha256, data))
        for number, disk in enumerate([first, second], start=1):
            machine.controllers[disk] = [
                f"nvme,id=nvme{number},serial=boot-{number},bootindex={number},"
                "logical_block_size=4096,physical_block_size=4096"
            ]
        machine.has_uefi, machine.disks, machine.ports = True, [first, second, *data], {22: free_port()}

        def expect_ssh():
            ssh = [
                "ssh",
                "-F",
                "none",
                "-i",
                key,
                "-p",
                str(machine.ports[22]),
                "-o",
                "ConnectTimeout=20",
                "-o",
                "StrictHostKeyChecking=accept-new",
                "-o",
                f"UserKnownHostsFile={machine.directory}/known",
                "admin@127.0.0.1",
                "cat",
                "/etc/debian_version",
            ]
            return machine.wait("SSH works", lambda: subprocess.run(ssh, capture_output=True).stdout.decode(), every=3)

        def expect_fault(what: str, has_it):
            machine.wait(what, lambda: has_it(host.get()["status"]["inventory"].get("hardware", {})), every=5)

        def log_in():
            machine.run(f"iscsiadm --mode node --targetname {TARGET} --portal {portal} --login && udevadm settle")
            machine.wait("the volume appears", lambda: TARGET in machine.run("ls /dev/disk/by-path"))

        machine.cds.insert(0, site.server_installer())
        machine.power_on()
        assert machine.wait_for_text(INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        host.wait_until_registered()
        machine.cds = []
        assert host.get()["status"]["address"] == "10.0.2.15" and expect_ssh().startswith("12.")
        assert "Corbel\tHD(1,GPT," in machine.run("efibootmgr --verbose")
        assert machine.run("cat /sys/class/net/bond0/bonding/active_slave /sys/class/net/br0/mtu") == "left\n1400\n"

        # The array admits only this name.
        name = machine.run("cut -d = -f 2 /etc/iscsi/initiatorname.iscsi").strip()
        tgtadm("--mode", "target", "--op", "bind", "--initiator-name", name)
        machine.run(f"iscsiadm --mode node --targetname {TARGET} --portal {portal} --op new")
        log_in()
        volume = f"/dev/disk/by-path/*{TARGET}-lun-1"
        machine.run(f"echo sales | dd of=$(echo {volume}) conv=fsync status=none")

        machine.disks = [first, second, *reversed(data)]
        host.set_system(site.system(DEBIAN_13))
        host.expect("True")
        assert expect_ssh().startswith("13.")
        log_in()
        assert machine.run(f"head -c 6 {volume}") == "sales\n"
        machine.wait_for_text("the boot loader is updated")
        machine.run("cmp /usr/lib/corbel/boot/grub.efi /boot/efi/EFI/BOOT/BOOTX64.EFI")

        machine.monitor("set_link card1 off")
        expect_ssh()
        expect_fault(
            "the hub knows of the port",
            lambda hardware: any(port["name"] == "left" and not port["carrier"] for port in hardware.get("ports", [])),
        )
        wait_for_mirror(machine)
        machine.monitor("device_del nvme1")
        expect_fault("the hub knows of the disk", lambda hardware: hardware.get("degradedArrays") == ["md127"])
        machine.run("echo newer > /var/lib/note && sync && echo 3 > /proc/sys/vm/drop_caches")
        expect_ssh()

        # The lost disk returns with older data, and is the one that the firmware starts.
        restart(machine)
        assert machine.run("cat /var/lib/note") == "newer\n"
        machine.run("/usr/lib/corbel/mirror add /dev/disk/by-id/nvme-*boot-1")
        wait_for_mirror(machine)
        machine.controllers[second] = []
        restart(machine)
        assert machine.run("cat /var/lib/note") == "newer\n" and expect_ssh().startswith("13.")
        assert machine.warnings() == []
        machine.power_off()
        assert list(map(sha256, data)) == digests


def test_ambiguous_disks(site):
    """The empty disk of two may be a data disk, so the installer writes to neither, and shows both."""
    with site.host("ambiguous", is_installed=False, user_data={"install": {"erase": True}}) as host:
        machine = host.machine
        machine.disks.append(create_disk(machine.directory / "used.qcow2", DISK_SIZE))
        run("qemu-io", "-c", "write -P 7 5M 512", machine.disks[1])
        machine.controllers[machine.disks[1]] = ["nvme,serial=S64FNE0R"]
        before = list(map(sha256, machine.disks))
        machine.cds.insert(0, site.server_installer())
        machine.power_on()
        assert machine.wait_for_text(INSTALLER_OUTCOME) == "NOTHING WAS INSTALLED"
        machine.wait_for_text(r"/dev/nvme0n1 +4GB +nvme +data +QEMU NVMe Ctrl +S64FNE0R\n.*/dev/disk/by-path/pci-")
        machine.power_off()
        assert list(map(sha256, machine.disks)) == before


def test_slow_multipath_disk(site):
    """The selected disk has two paths, and appears only when the installer waits for it."""
    link = "/dev/disk/by-id/wwn-0x5000c50015ea71ac"
    with site.host("multipath", is_installed=False, user_data={"install": {"device": link}}) as host:
        machine = host.machine
        disk, data = machine.disks[0], create_disk(machine.directory / "data.qcow2", DISK_SIZE)
        paths = [f"scsi-hd,bus=san{number}.0,wwn=0x5000c50015ea71ac,serial=LUN7,share-rw=on" for number in [1, 2]]
        machine.options = ["-device", "virtio-scsi-pci,id=san1", "-device", "virtio-scsi-pci,id=san2"]
        machine.disks, machine.controllers, before = [disk, data], {disk: []}, sha256(data)
        machine.cds.insert(0, site.server_installer())
        machine.power_on()
        machine.wait_for_text("Waiting up to five minutes for more disks")
        for path in paths:
            machine.monitor(f"device_add {path},drive=disk0")
        machine.controllers[disk] = [f"{paths[0]},bootindex=1", paths[1]]
        assert machine.wait_for_text(INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        host.wait_until_registered()
        assert machine.warnings() == []
        machine.power_off()
        assert sha256(data) == before


def wait_for_mirror(machine: Machine):
    state = "cd /sys/block/md127/md && cat degraded sync_action"
    machine.wait("both disks are the same", lambda: machine.run(state) == "0\nidle\n", every=5)


def restart(machine: Machine):
    starts = len(machine.agent_starts())
    machine.run("systemd-run --on-active=1 systemctl reboot")
    machine.wait("the agent has started again", lambda: len(machine.agent_starts()) > starts)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


@contextlib.contextmanager
def storage_array(directory: Path):
    """Runs an iSCSI target with one volume. Yields its portal as guests see it, and a function that configures it."""
    port = free_port()
    # tgtd names its control socket after a number below 32768.
    control = ["--control-port", str(port % 32768)]

    def tgtadm(*words):
        run("tgtadm", *control, "--lld", "iscsi", "--tid", "1", *words)

    with serving("tgtd", "--foreground", *control, "--iscsi", f"portal=127.0.0.1:{port}") as process:
        while subprocess.run(["tgtadm", *control, "--mode", "system", "--op", "show"], capture_output=True).returncode:
            assert process.poll() is None, "tgtd has ended"
        run("truncate", "--size", "16M", directory / "volume")
        tgtadm("--mode", "target", "--op", "new", "--targetname", TARGET)
        tgtadm("--mode", "logicalunit", "--op", "new", "--lun", "1", "--backing-store", directory / "volume")
        yield f"{HUB_ADDRESS}:{port}", tgtadm
