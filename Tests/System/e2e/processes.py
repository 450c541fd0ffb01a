"""The programs that really run on a host, read from its /proc."""

import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from corbel_dev.lab.host import Host
from corbel_dev.lab.shell import LabError

KUBERNETES = {"kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"}
APPLICATIONS = {"coredns", "nginx", "prometheus"}
PROGRAMS = {"containerd", "corbel-agent", "etcd"} | KUBERNETES | APPLICATIONS


@dataclass(frozen=True)
class Process:
    program: str
    #: In the host's PID namespace.
    id: int
    #: The size of the program's file, which tells its versions apart.
    size: int


def running(host: Host) -> list[Process]:
    """Returns the processes of the `PROGRAMS`, in containers too. A host that is down has none."""
    found = []
    with suppress(LabError, OSError):
        proc = host.path("/proc")
        # Early in a boot, this is still the lab's own /proc, with the processes of all hosts.
        if _program(proc / "1") != "systemd":
            return []
        for number in filter(str.isdigit, os.listdir(proc)):
            # Processes end at any time.
            with suppress(OSError):
                if _is_service(proc / number):
                    found.append(Process(_program(proc / number), int(number), (proc / number / "exe").stat().st_size))
    return found


def _program(process: Path) -> str:
    return (process / "exe").readlink().name


def _is_service(process: Path) -> bool:
    """Returns whether this is one of the `PROGRAMS`, but no fork of one, query of its version or scratch etcd."""
    command = (process / "cmdline").read_bytes()
    if _program(process) not in PROGRAMS or b"--version" in command or b"=unix://client" in command:
        return False
    parent = (process / "stat").read_text().rpartition(")")[2].split()[1]
    return _program(process.with_name(parent)) != _program(process)


class Snapshot:
    """What runs on some hosts now, for a later comparison."""

    def __init__(self, hosts: list[Host]):
        self._boots = {host: len(host.boots) for host in hosts}
        self._processes = {host: set(running(host)) for host in hosts}
        assert all(self._processes.values()), f"nothing runs on one of the hosts: {self._processes}"

    def restarted(self) -> set[str]:
        """Returns the programs of which a process has ended since, on any of the hosts."""
        ended = set()
        for host, before in self._processes.items():
            ended |= before - set(running(host)) if len(host.boots) == self._boots[host] else before
        return {process.program for process in ended}
