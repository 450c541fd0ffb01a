"""A virtual machine: QEMU, with KVM only if ACCELERATOR=kvm."""

import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from corbel_dev.lab.shell import run
from corbel_dev.lab.tpm import TPM

# The limit for one step of a test, such as a boot. It is generous, since the emulator may get little processor time.
STEP_SECONDS = 600
# More starts than any test needs.
START_LIMIT = 12
OVMF = Path("/usr/share/OVMF")


def create_disk(path: Path, size: int, base: Path | None = None) -> Path:
    """Creates an empty disk, or a clone of `base`, whose format is its extension."""
    backing = ["-b", base, "-F", base.suffix[1:]] if base else []
    run("qemu-img", "create", "-f", "qcow2", *backing, path, size)
    return path


def block_device(disk: Path, log: Path | None = None) -> dict:
    """Returns QEMU's options for a qcow2 disk. With `log`, all writes and flushes are appended to that file."""

    def file(path: Path) -> dict:
        return {"driver": "file", "filename": str(path), "cache": {"no-flush": True}}

    device = {"driver": "qcow2", "file": file(disk)}
    return {"driver": "blklogwrites", "file": device, "log": file(log), "log-append": True} if log else device


class Machine:
    """The attributes describe the hardware. A change takes effect at the next start."""

    def __init__(self, directory: Path):
        directory.mkdir(parents=True)
        self.directory = directory
        self.console = directory / "console.log"
        self.console.touch()
        self.serial_number = f"{directory.name}-1"
        # Without UEFI, it has a BIOS.
        self.has_uefi = False
        # UEFI that trusts only OVMF's test key, and a TPM.
        self.has_secure_boot = False
        # With a watchdog, one process runs all boots, so that the watchdog remembers whether it has caused a reset.
        # Otherwise each boot gets a new process, which is faster.
        self.has_watchdog = False
        self.disks: list[Path] = []
        # QEMU's devices for those disks that are not virtio disks. A multipath disk has two, and one that is not
        # connected has none.
        self.controllers: dict[Path, list[str]] = {}
        # Further options of QEMU, such as a SCSI controller.
        self.options: list[str] = []
        # The sockets of a VDE switch. With one, the machine has a card at each of `switch_ports`, and the MAC address
        # of a card ends with the number of its port.
        self.switch: Path | None = None
        self.switch_ports = [1, 2]
        # Whether this machine's QEMU gives the switch its DHCP server and its way to the tests, at port 3.
        self.has_uplink = True
        self.boots_from_network = False
        # Receives the writes to the first disk.
        self.write_log: Path | None = None
        self.cds: list[Path] = []
        self.stick: Path | None = None
        # For TCP ports of the guest, the ports on this machine's loopback interface that lead to them.
        self.ports: dict[int, int] = {}
        # What the hardware clock shows at each start, such as 2001-01-01T00:00:00.
        self.clock = "utc"
        # A cable from a second network card to another machine: the UDP ports of its own end and of the other.
        self.cable: tuple[int, int] | None = None
        self._shell = f"corbel-{os.getpid()}-{directory.name}"
        self._lock = threading.Lock()
        self._is_on = False
        self._process = None
        self._thread = None

    @property
    def cable_mac(self) -> str:
        return "52:54:00:00:" + self.cable[0].to_bytes(2).hex(":")

    @property
    def is_on(self) -> bool:
        return self._is_on

    def power_on(self):
        self._is_on = True
        self._thread = threading.Thread(target=self._keep_running, daemon=True)
        self._thread.start()

    def power_off(self):
        """Stops the machine, whatever it is doing. QEMU itself ends in order, and so completes its files."""
        with self._lock:
            self._is_on = False
            if self._process:
                self._process.terminate()
        if self._thread:
            self._thread.join()

    def output(self) -> str:
        """Returns the console of all boots, without control sequences."""
        text = self.console.read_bytes().decode(errors="replace").replace("\r", "")
        return re.sub(r"\x1b(\[[?=0-9;]*[a-zA-Z]|c)", "", text)

    def slots(self) -> str:
        """Returns the slots that GRUB has started, such as "ABA"."""
        return "".join(re.findall(r"Corbel: starting slot ([AB])", self.output()))

    def agent_starts(self) -> str:
        """Returns the slots in which the agent has started."""
        return "".join(re.findall(r"booted .*slot=([AB])", self.output()))

    def warnings(self) -> list[str]:
        """Returns the warnings of the scripts that start a system."""
        return re.findall(r"\] corbel: (.*)", self.output())

    def wait(self, what: str, look, seconds: float = STEP_SECONDS, every: float = 1):
        """Returns the first result of `look` that is true."""
        end = time.monotonic() + seconds
        while not (found := look()):
            assert self._thread.is_alive(), f"QEMU has failed, or the machine keeps restarting, before: {what}"
            assert time.monotonic() < end, f"not within {seconds} s: {what}"
            time.sleep(every)
        return found

    def wait_for_text(self, pattern: str) -> str:
        return self.wait(f"the console shows {pattern!r}", lambda: re.search(pattern, self.output()))[0]

    def run(self, command: str, seconds: float = STEP_SECONDS) -> str:
        """Runs one line as root in the booted system, and returns its output. Fails if the command does."""
        self.wait(
            "the shell is ready", lambda: "shell is ready" in self.output().rpartition("starting slot")[2], seconds
        )
        with socket.socket(socket.AF_UNIX) as port:
            port.settimeout(seconds)
            port.connect(f"\0{self._shell}")
            port.sendall(f"{command}\n".encode())
            received = bytearray()
            while not (status := re.search(rb"\[status (\d+)\]\n$", received[-20:])):
                chunk = port.recv(1 << 16)
                assert chunk, f"the machine has stopped during `{command}`"
                received += chunk
        output = received[: -len(status[0])].decode(errors="replace")
        assert status[1] == b"0", f"`{command}` has failed:\n{output}"
        return output

    def monitor(self, command: str):
        """Runs a command of QEMU's monitor that prints nothing, such as one that pulls a cable."""
        with socket.socket(socket.AF_UNIX) as port:
            port.connect(f"\0{self._shell}-monitor")
            request = {"execute": "human-monitor-command", "arguments": {"command-line": command}}
            port.sendall((json.dumps({"execute": "qmp_capabilities"}) + json.dumps(request)).encode())
            responses = (line for line in map(json.loads, port.makefile()) if "return" in line or "error" in line)
            assert [next(responses), next(responses)] == [{"return": {}}, {"return": ""}], f"`{command}` has failed"

    def diagnose(self) -> str:
        """Saves the journal of a system that still responds, and returns the end of the console."""
        if self._is_on:
            try:
                (self.directory / "journal.log").write_text(self.run("journalctl --boot --lines 1000", seconds=30))
            except (AssertionError, OSError):
                pass
        return "\n".join([f"The end of {self.console}:", *self.output().splitlines()[-60:]])

    def _keep_running(self):
        began = time.monotonic()
        for start in range(1, START_LIMIT + 1):
            with self._lock:
                if not self._is_on:
                    return
                tpm = TPM(self.directory, f"{self._shell}-tpm") if self.has_secure_boot else None
                self._process = subprocess.Popen(
                    self._command() + (tpm.options if tpm else []),
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                )
            with self._process as process, open(self.console, "ab", buffering=0) as console:
                console.write(b"\n=== start %d\n" % start)
                while chunk := process.stdout.read1():
                    console.write(chunk.replace(b"\n", b"\n[%4d] " % (time.monotonic() - began)))
            if tpm:
                tpm.close()
            # The status is 0 if the guest restarts.
            if process.returncode != 0:
                return

    def _command(self) -> list[str]:
        forwards = "".join(f",hostfwd=tcp:127.0.0.1:{own}-:{guest}" for guest, own in self.ports.items())
        # It never outlives the tests, however they end. Unlike q35, the machine `pc` has no watchdog of its own.
        accelerator = os.environ.get("ACCELERATOR", "tcg,tb-size=256")
        words = f"""
            setpriv --pdeathsig KILL qemu-system-x86_64 -machine pc,graphics=off -accel {accelerator} -cpu Nehalem
            -m 1024 -nodefaults -display none -smbios type=1,serial={self.serial_number} -device virtio-rng-pci
            -netdev user,id=net,ipv6=off{forwards} -serial stdio
            -chardev socket,id=qmp,path={self._shell}-monitor,abstract=on,server=on,wait=off -mon qmp,mode=control
            -chardev socket,id=shell,path={self._shell},abstract=on,server=on,wait=off -serial chardev:shell
        """.split()
        words += ["-rtc", f"base={self.clock}", *self._cards(), *self.options]
        if self.cable:
            own, other = self.cable
            words += [
                "-netdev",
                f"socket,id=cable,localaddr=127.0.0.1:{own},udp=127.0.0.1:{other}",
                "-device",
                f"virtio-net-pci,netdev=cable,romfile=,mac={self.cable_mac}",
            ]
        words += ["-device", "i6300esb"] if self.has_watchdog else ["-no-reboot"]
        if self.has_secure_boot:
            # This firmware protects its variables with System Management Mode, which needs q35.
            words += ["-machine", "q35,smm=on", "-global", "driver=cfi.pflash01,property=secure,value=on"]
        if self.has_secure_boot or self.has_uefi:
            suffix, variables = ".snakeoil.fd" if self.has_secure_boot else ".fd", self.directory / "variables.fd"
            if not variables.exists():
                shutil.copyfile(OVMF / f"OVMF_VARS_4M{suffix}", variables)
            words += [
                "-drive",
                f"if=pflash,format=raw,readonly=on,file={OVMF / f'OVMF_CODE_4M{suffix}'}",
                "-drive",
                f"if=pflash,format=raw,file={variables}",
            ]
        return words + self._media() + self._disks()

    def _cards(self) -> list[str]:
        if not self.switch:
            return ["-device", "virtio-net-pci,netdev=net,romfile="]
        words = []
        for port in self.switch_ports + [3] * self.has_uplink:
            words += ["-netdev", f"vde,id=port{port},sock={self.switch},port={port}"]
        for port in self.switch_ports:
            card = f"id=card{port},netdev=port{port},mac=00:00:5e:00:53:0{port},addr=1{port}"
            words += ["-device", f"virtio-net-pci,romfile=,{card}" + ",bootindex=0" * self.boots_from_network]
        for end in ["net", "port3"] * self.has_uplink:
            words += ["-netdev", f"hubport,id=to-{end},hubid=0,netdev={end}"]
        return words

    def _media(self) -> list[str]:
        """The firmware tries the stick, or else the first CD, before the disk.

        Every drive is in the boot order: OVMF leaves the IDE channels of others disabled, also for Linux."""
        words = []
        if self.stick:
            words += [
                "-drive",
                f"if=none,id=stick,format=raw,readonly=on,file={self.stick}",
                "-device",
                "qemu-xhci",
                "-device",
                "usb-storage,drive=stick,removable=on,bootindex=0",
            ]
        for number, cd in enumerate(self.cds):
            order = 0 if number == 0 and not self.stick else 10 + number
            words += [
                "-drive",
                f"if=none,id=cd{number},format=raw,media=cdrom,file={cd}",
                "-device",
                f"ide-cd,drive=cd{number},bus=ide.{number},bootindex={order}",
            ]
        return words

    def _disks(self) -> list[str]:
        """A virtio disk has no forced unit access, so its log shows every guarantee as a flush. It is also told to
        offer neither discarding nor zeroing, so that the log has only plain writes. A merged request may have too
        many parts for the log, and would then fail."""
        words = []
        for number, disk in enumerate(self.disks):
            device = block_device(disk, self.write_log if number == 0 else None) | {"node-name": f"disk{number}"}
            options = f"discard=off,write-zeroes=off,request-merging=off,bootindex={number + 1}"
            words += ["-blockdev", json.dumps(device)]
            for controller in self.controllers.get(disk, [f"virtio-blk-pci,{options}"]):
                words += ["-device", f"{controller},drive=disk{number}"]
        return words


@contextlib.contextmanager
def serving(*words, **options) -> Iterator[subprocess.Popen]:
    with subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", *map(str, words)],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        **options,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def switch(machine: Machine, commands: str = "") -> Iterator[None]:
    machine.switch, settings = machine.directory / "switch", machine.directory / "switch.conf"
    settings.write_text(commands)
    # The switch ends with its input.
    with serving("vde_switch", "--sock", machine.switch, "--rcfile", settings, stdin=subprocess.PIPE) as process:
        while not (machine.switch / "ctl").exists():
            assert process.poll() is None, "vde_switch has ended"
            time.sleep(0.1)
        yield
