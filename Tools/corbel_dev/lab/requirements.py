"""What the lab needs of the machine. It is checked first, so that nobody waits for a build that cannot be used."""

import os
import platform
import shutil
import sys
from pathlib import Path

from . import cgroups
from .shell import PROJECT, LabError

GIB = 1 << 30
MEMORY = 4 * GIB
DISK = 15 * GIB
# The kernel modules that hosts cannot load themselves, with a path that exists once each is loaded.
MODULES = {"loop": "/dev/loop-control", "br_netfilter": "/proc/sys/net/bridge"}


def check(directory: Path = PROJECT):
    """Raises a LabError that lists everything that is missing. `directory` is where the hosts' disks will be."""
    problems = [*_identity(), *_memory(), *_disk(directory), *_kernel()]
    if problems:
        raise LabError("this machine cannot run the lab:" + "".join(f"\n  - {problem}" for problem in problems))


def _identity():
    if os.geteuid() != 0:
        yield "hosts are namespaces, which only root may create. Run the command with sudo"
    if platform.machine() != "x86_64":
        yield f"the processor is {platform.machine()}, but the lab's container images are for x86_64"


def _memory():
    lines = dict(line.split(":") for line in Path("/proc/meminfo").read_text().splitlines())
    available = int(lines["MemAvailable"].split()[0]) * 1024
    if available < MEMORY:
        yield f"{available / GIB:.1f} GiB of memory are available, and {MEMORY // GIB} GiB are needed"


def _disk(directory: Path):
    existing = next(path for path in [directory, *directory.parents] if path.exists())
    free = shutil.disk_usage(existing).free
    if free < DISK:
        yield f"{free / GIB:.1f} GiB are free in {existing}, and {DISK // GIB} GiB are needed"


def _kernel():
    version = "v2" if cgroups.is_v2() else "v1"
    if missing := cgroups.REQUIRED - cgroups.controllers():
        yield (
            f"cgroup {version} lacks the controllers {', '.join(sorted(missing))}. "
            "Enable them on the kernel's command line, with cgroup_enable=NAME"
        )
    if os.geteuid() == 0 and not all(os.access(parent, os.W_OK) for parent in cgroups.parents()):
        yield f"{cgroups.ROOT} is read-only. In a container, the lab needs --privileged"
    # Only the real root group lacks this file.
    if (cgroups.ROOT / "cgroup.type").exists():
        yield "the root of the cgroup tree is not visible. In a container, the lab needs --cgroupns=host"
    configurations = ["/proc/config.gz", f"/boot/config-{platform.release()}"]
    if not any(Path(file).exists() for file in configurations):
        yield f"kubeadm checks the kernel's configuration, which is in neither {' nor '.join(configurations)}"
    if not Path("/proc/self/ns/time").exists():
        yield "the kernel has no time namespaces. Use Linux 5.6 or later"
    for module, path in MODULES.items():
        if not Path(path).exists():
            yield f"the kernel module {module} is not loaded. Run: sudo modprobe {module}"


if __name__ == "__main__":
    try:
        check()
    except LabError as error:
        sys.exit(f"error: {error}")
