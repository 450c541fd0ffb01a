"""A host: a set of namespaces that boots from its disk, with systemd as its first process."""

import fcntl
import functools
import os
import pty
import signal
import struct
import subprocess
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from . import cgroups, network
from .disk import Disk
from .isolation import restart_uptime
from .shell import LabError, run

BOOT = Path(__file__).with_name("boot")
# From the kernel's ext4.h: stops a file system without writing its data or its journal.
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


@dataclass
class Boot:
    slot: str
    #: By `time.monotonic()`.
    started: float
    ended: float | None = None


@functools.cache
def _first_child(process: subprocess.Popen) -> int:
    return int(run("pgrep", "--oldest", "--parent", process.pid))


class Host:
    """While its power is on, a host boots again whenever its system ends."""

    def __init__(self, number: int, directory: Path, groups: list[Path]):
        self.number = number
        self.name = f"host-{number}"
        self.address = network.host_address(number)
        self.directory = directory / self.name
        self.disk = Disk(self.directory)
        self.boots: list[Boot] = []
        self._groups = [group / self.name for group in groups]
        self._process: subprocess.Popen | None = None
        self._thread: threading.Thread | None = None
        # Keeps `cut_power` from meeting a boot that is only half prepared or half cleaned up.
        self._lock = threading.Lock()
        self._failure: Exception | None = None
        self.has_power = False

    def __repr__(self) -> str:
        return self.name

    def power_on(self):
        assert not self.has_power, f"{self.name} is on already"
        self.has_power = True
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def cut_power(self):
        """Stops the host at once. What it has not synced to its data partition is lost."""
        with self._lock:
            self.has_power = False
            if self._process:
                network.pull_cable(self.name)
                # The system may just be starting or ending.
                with suppress(OSError, LabError):
                    self._drop_unsynced_writes()
                self._process.send_signal(signal.SIGKILL)
        if self._thread:
            self._thread.join()

    def limit_cpu(self, cores: float | None):
        cgroups.limit_cpu(self._groups, cores)

    def run(self, *words, **options) -> str:
        """Runs a command on the host as root, and returns its output."""
        # A shell waits for the command. nsenter would stop itself when the host's shutdown stops all processes, and
        # the host could then never end.
        waiting = ["sh", "-c", '(exec "$@"); exit', "sh"]
        return run("nsenter", "--all", "--no-fork", "--target", self._init(), *waiting, *words, **options)

    def path(self, path: str) -> Path:
        """Returns the path by which the lab reaches a file of the running host."""
        return Path(f"/proc/{self._init()}/root{path}")

    def journal(self) -> str:
        return self.run("journalctl", "--no-pager", "--output", "short-iso-precise", timeout=60)

    def save_logs(self):
        """Copies the journal of all boots and the logs of the pods next to `console.log`, if the host is up."""
        with suppress(LabError):
            (self.directory / "journal.log").write_text(self.journal())
            run("cp", "-rT", self.path("/var/log/pods"), self.directory / "pods")

    def has_foreign_process(self) -> bool:
        """Whether the root of the host's control groups has a process from outside its PID namespace."""
        outside = os.readlink("/proc/self/ns/pid")
        for process in {pid for group in self._groups for pid in (group / "cgroup.procs").read_text().split()}:
            # The process may have ended.
            with suppress(OSError):
                if os.readlink(f"/proc/{process}/ns/pid") == outside:
                    return True
        return False

    def _init(self) -> int:
        """Returns the ID of the host's first process."""
        process = self._process
        with suppress(LabError):
            if process:
                return _first_child(process)
        raise LabError(f"{self.name} is down")

    def _drop_unsynced_writes(self):
        data = os.open(self.path("/var/lib/corbel"), os.O_RDONLY)
        try:
            # Until the host has mounted its disk, this path may lead to a file system of the machine itself.
            device = os.fstat(data).st_dev
            backing = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file").read_text()
            if backing.strip().endswith(f"/{self.name}/{self.disk.data.name}"):
                fcntl.ioctl(data, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(data)

    def check(self):
        """Raises a LabError if the host cannot boot on this machine, so that nobody waits for it."""
        if self._failure:
            raise LabError(f"{self.name} cannot boot: {self._failure}")

    def _run(self):
        try:
            self._keep_booting()
        except (LabError, OSError, subprocess.SubprocessError) as error:
            self._failure = error

    def _keep_booting(self):
        while True:
            with self._lock:
                if not self.has_power:
                    return
                self._boot()
            status = self._process.wait()
            with self._lock:
                self._clean_up()
                # That is how the kernel ends a PID namespace that powers off; see reboot(2).
                if status == -signal.SIGINT:
                    self.has_power = False
                    return
            if self._is_boot_looping():
                screen = (self.directory / "console.log").read_text(errors="replace")
                raise LabError("\n".join(["its system ends at once:", *screen.splitlines()[-5:]]))
            # The firmware's turn. It also slows down a system that ends at once.
            time.sleep(1)

    def _is_boot_looping(self) -> bool:
        last = self.boots[-5:]
        return len(last) == 5 and all(boot.ended - boot.started < 5 for boot in last)

    def _boot(self):
        slot = self.disk.choose_slot()
        network.plug_in(self.name, self.number)
        for group in self._groups:
            cgroups.create(group)
        # Only the host's first process enters its groups, and not `unshare`, which waits for it. With cgroup v2, a
        # group that has a process cannot give controllers to its children, and kubelet would not start.
        enter_groups = "".join(f"echo $$ > '{group}/cgroup.procs'; " for group in self._groups) + 'exec "$@"'
        # systemd hangs up the console when it ends, so each boot has a new one.
        screen, console = pty.openpty()
        threading.Thread(target=self._record_console, args=[screen], daemon=True).start()
        # `isolated` takes CAP_SYS_TIME from the bounding set. Root would regain it from the inheritable set.
        self._process = subprocess.Popen(
            [
                "setpriv",
                "--inh-caps=-sys_time",
                "nsenter",
                f"--net=/run/netns/{self.name}",
                "unshare",
                "--mount",
                "--uts",
                "--ipc",
                "--pid",
                "--fork",
                "--kill-child",
                "sh",
                "-ec",
                enter_groups,
                "sh",
                "unshare",
                "--cgroup",
                BOOT,
                self.directory,
                slot,
            ],
            stdin=console,
            stdout=console,
            stderr=console,
            start_new_session=True,
            preexec_fn=restart_uptime,
        )
        os.close(console)
        self.boots.append(Boot(slot, time.monotonic()))

    def _clean_up(self):
        self._process = None
        self.boots[-1].ended = time.monotonic()
        network.unplug(self.name)
        for group in self._groups:
            cgroups.remove(group)
        # The kernel unmounts the disk some time after the last process has ended.
        while self.disk.is_mounted():
            time.sleep(0.1)

    def _record_console(self, screen: int):
        with open(self.directory / "console.log", "ab", buffering=0) as log, open(screen, "rb", buffering=0) as output:
            # Reading fails once no program has the terminal open.
            with suppress(OSError):
                while text := output.read(65536):
                    log.write(text)
