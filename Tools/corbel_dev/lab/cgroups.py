"""A control group for each host, in every hierarchy. Otherwise the hosts' systemd and kubelet would share one tree."""

import errno
import os
import time
from pathlib import Path

ROOT = Path("/sys/fs/cgroup")
# The controllers without which kubelet does not start.
REQUIRED = {"cpu", "cpuset", "memory", "pids"}


def is_v2() -> bool:
    return (ROOT / "cgroup.controllers").exists()


def controllers() -> set[str]:
    if is_v2():
        return set((ROOT / "cgroup.controllers").read_text().split())
    return {
        name for line in Path("/proc/self/cgroup").read_text().splitlines() for name in line.split(":")[1].split(",")
    }


def parents() -> list[Path]:
    """Returns the groups in which the lab creates its own.

    With cgroup v1, these are the groups of this process, whose limits then apply to the hosts too. With v2 it is the
    root, since no other group may have both processes and children with controllers."""
    if is_v2():
        return [ROOT]
    found = []
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, names, path = line.split(":", 2)
        hierarchy = ROOT / (names.removeprefix("name=") or "unified")
        if hierarchy.exists():
            found.append(hierarchy / path.lstrip("/"))
    return found


def create(group: Path):
    group.mkdir()
    if is_v2():
        available = (group.parent / "cgroup.controllers").read_text().split()
        (group.parent / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in available))
    elif (group / "cpuset.cpus").exists():
        for file in ["cpuset.cpus", "cpuset.mems"]:
            (group / file).write_text((group.parent / file).read_text())


def remove(group: Path):
    """Removes a group and all below it. Waits for their last processes, which end with their PID namespace."""
    deadline = time.monotonic() + 60
    for path, _, _ in os.walk(group, topdown=False):
        while os.path.exists(path):
            try:
                os.rmdir(path)
            except OSError as error:
                if error.errno not in (errno.EBUSY, errno.ENOENT) or time.monotonic() > deadline:
                    raise
                time.sleep(0.1)


def memory(groups: list[Path]) -> int:
    """Returns the bytes that the processes in these groups use, without the page cache, which the kernel can drop."""
    fields = ["anon", "shmem"] if is_v2() else ["total_rss", "total_shmem"]
    files = [group / "memory.stat" for group in groups if (group / "memory.stat").exists()]
    lines = [line.split() for file in files for line in file.read_text().splitlines()]
    return sum(int(value) for name, value in lines if name in fields)


def limit_cpu(groups: list[Path], cores: float | None):
    """Limits the processes in these groups to a number of cores, or lifts that limit."""
    for group in groups:
        for file, unlimited in [("cpu.max", "max"), ("cpu.cfs_quota_us", "-1")]:
            if (group / file).exists():
                (group / file).write_text(str(int(cores * 100_000)) if cores else unlimited)
