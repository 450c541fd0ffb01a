"""Runs a lab in mount, network and PID namespaces of its own.

When the first process of a PID namespace ends, the kernel kills all others, and their mounts, loop devices and network
devices go with them. So even `kill -9` leaves only empty control groups, which the next lab removes."""

import ctypes
import fcntl
import os
import signal
import sys
import time
import traceback
from collections.abc import Callable
from contextlib import contextmanager
from pathlib import Path

from . import cgroups
from .cache import CACHE
from .shell import LabError, run

# From sched.h, prctl.h and capability.h.
CLONE_NEWNS, CLONE_NEWPID, CLONE_NEWNET, CLONE_NEWTIME = 0x00020000, 0x20000000, 0x40000000, 0x80
PR_SET_PDEATHSIG, PR_CAPBSET_DROP = 1, 24
CAP_SYS_TIME = 25
# A file for each lab, which lists its control groups and is locked while the lab runs.
RECORDS = CACHE / "running"
INTERRUPTED = 128 + signal.SIGINT

libc = ctypes.CDLL(None, use_errno=True)


def isolated(body: Callable[[list[Path]], int]) -> int:
    """Runs `body` in a process in new namespaces, and returns its exit code. `body` gets the lab's control groups.

    SIGINT and SIGTERM raise KeyboardInterrupt in `body`."""
    name = f"corbel-lab-{os.getpid()}"
    groups = [parent / name for parent in cgroups.parents()]
    with _editing_records():
        _remove_abandoned_groups()
        record = open(RECORDS / name, "w")
        fcntl.flock(record, fcntl.LOCK_EX)
    with record:
        print(*groups, sep="\n", file=record, flush=True)
        try:
            for group in groups:
                cgroups.create(group)
            return _in_child(lambda: _enter_namespaces(lambda: body(groups)))
        finally:
            with _editing_records():
                _remove_groups(RECORDS / name)


@contextmanager
def _editing_records():
    """Keeps another lab from taking a new record for an abandoned one."""
    RECORDS.mkdir(parents=True, exist_ok=True)
    with open(RECORDS.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _remove_abandoned_groups():
    for path in RECORDS.iterdir():
        with open(path) as record:
            try:
                fcntl.flock(record, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            _remove_groups(path)


def _remove_groups(record: Path):
    for group in record.read_text().splitlines():
        cgroups.remove(Path(group))
    record.unlink()


def restart_uptime():
    """Gives the caller's children a time namespace whose uptime starts at zero.

    The program `unshare` cannot do this in a lab: it would need CAP_SYS_TIME, which no program gets there."""
    if libc.unshare(CLONE_NEWTIME) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a time namespace")
    uptime = int(time.monotonic())
    Path("/proc/self/timens_offsets").write_text(f"monotonic -{uptime} 0\nboottime -{uptime} 0\n")


def _enter_namespaces(body: Callable[[], int]) -> int:
    if libc.unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID) != 0:
        reason = os.strerror(ctypes.get_errno())
        raise LabError(f"cannot create namespaces: {reason}. In a container, the lab needs --privileged")
    # No namespace covers the time of day, so a host that corrected its clock would set this machine's.
    if libc.prctl(PR_CAPBSET_DROP, CAP_SYS_TIME) != 0:
        raise LabError(f"cannot give up the right to set the clock: {os.strerror(ctypes.get_errno())}")

    def first_process() -> int:
        run("mount", "--make-rprivate", "/")
        run("mount", "-t", "proc", "proc", "/proc")
        # `ip netns` keeps its files here.
        run("mount", "-t", "tmpfs", "run", "/run")
        return _in_child(body)

    # Only children enter the new PID namespace.
    return _in_child(first_process)


def _in_child(body: Callable[[], int]) -> int:
    """Runs `body` in a child that is killed when this process ends, and passes SIGINT and SIGTERM on to it."""
    sys.stdout.flush()
    child = os.fork()
    if child == 0:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        os._exit(_exit_code(body))
    handlers = {
        number: signal.signal(number, lambda *_: os.kill(child, signal.SIGTERM))
        for number in [signal.SIGINT, signal.SIGTERM]
    }
    code = _wait_for(child)
    for number, handler in handlers.items():
        signal.signal(number, handler)
    return code if code >= 0 else 128 - code


def _wait_for(child: int) -> int:
    # The first process inherits all orphans. Until it reaps one, others such as libvirtd take it for running.
    while True:
        ended, status = os.waitpid(-1 if os.getpid() == 1 else child, 0)
        if ended == child:
            return os.waitstatus_to_exitcode(status)


def _exit_code(body: Callable[[], int]) -> int:
    # A terminal sends SIGINT to all processes. Only the one from the parent counts, so `body` is interrupted once.
    signal.signal(signal.SIGINT, lambda *_: None)
    signal.signal(signal.SIGTERM, _interrupt)
    try:
        return body()
    except KeyboardInterrupt:
        return INTERRUPTED
    except LabError as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except Exception:
        traceback.print_exc()
        return 1
    finally:
        sys.stdout.flush()


def _interrupt(*_):
    signal.signal(signal.SIGTERM, lambda *_: None)
    raise KeyboardInterrupt
