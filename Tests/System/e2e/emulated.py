"""A host of the lab that is a virtual machine, and so boots Corbel's own boot loader and kernel. It needs QEMU."""

import os
import re
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import field
from corbel_dev.lab.shell import run

from .scenario import Scenario

NAME = "machine-1"
NUMBER = 2
ADDRESS = network.host_address(NUMBER)
ACCELERATOR = os.environ.get("ACCELERATOR", "tcg")
REAL_TIME = ["-smp", "2"]
# The guest's clock advances one nanosecond for each instruction, so none of its timeouts expires because emulation is
# slow. That clock falls behind the hub's, and QEMU 7.2 does not boot two processors in this way.
COUNTED_TIME = ["-smp", "1", "-icount", "shift=0,sleep=on"]


def user_data(**corbel) -> dict:
    """Returns the machine's name and address, and further fields of `corbel`."""
    port = {"name": "eth0", "addresses": [f"{ADDRESS}/24"]}
    return {"corbel": {"name": NAME, "site": {"interfaces": [port]}, **corbel}}


@contextmanager
def machine(disk: Path, time: list[str], iso: Path | None = None, options=(), keeps_media=False) -> Iterator[Path]:
    """Runs a machine on the site's network while the block runs, and then deletes its media. Provides the file with
    its console."""
    console = disk.with_suffix(".log")
    run("ip", "tuntap", "add", NAME, "mode", "tap")
    run("ip", "link", "set", NAME, "master", network.BRIDGE, "up")
    command = f"""
        qemu-system-x86_64 -machine pc,graphics=off -accel {ACCELERATOR} -cpu Nehalem -m 4096 -nodefaults -display none
        -device virtio-rng-pci -netdev tap,id=net,ifname={NAME},script=no,downscript=no
        -device virtio-net-pci,netdev=net,romfile=,mac={network.mac_address(NUMBER)} -boot order=cd
    """.split()
    command += [*time, "-drive", f"if=virtio,format=raw,cache=unsafe,file={disk}", *options]
    command += ["-chardev", f"socket,id=tty,path={NAME},abstract=on,server=on,wait=off,logfile={console}"]
    command += ["-serial", "chardev:tty"]
    console.write_text("")
    with subprocess.Popen(command + (["-cdrom", iso] if iso else [])) as qemu:
        try:
            yield console
        finally:
            qemu.kill()
            qemu.wait()
            run("ip", "link", "delete", NAME)
            for file in [] if keeps_media else filter(None, [disk, iso]):
                file.unlink()


def type_line(text: str, until: str):
    """Types on the machine's serial console, and waits for a text. QEMU drops the input of a closed socket."""
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(120)
        line.connect(f"\0{NAME}")
        line.sendall(text.encode() + b"\r")
        output = b""
        while until.encode() not in output and (chunk := line.recv(4096)):
            output += chunk


def expect_system(test: Scenario, console: Path, system: systems.System, boots: str):
    """Expects that the machine runs an OS image and has committed it, after GRUB has started the slots in `boots`."""

    def is_committed():
        slots = field(test.host_machines()[NAME], "status", "slots")
        state = (slots["booted"], slots["committed"], slots[boots[-1].lower()]["digest"])
        holds = state == (boots[-1], boots[-1], f"sha256:{system.digest}")
        return holds, "" if holds else slots

    test.expect(f"the machine runs the OS image {system.version}, and has committed it", is_committed)
    started = "".join(re.findall(r"Corbel: starting slot ([AB])", console.read_text(errors="replace")))
    test.check(f"GRUB has started the slots {boots}", started == boots, started)
