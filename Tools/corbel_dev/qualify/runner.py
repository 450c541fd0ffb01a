"""Runs suites, side by side as far as the processor allows, and shows their progress."""

import os
import re
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ..lab.shell import PROJECT, run
from .results import FAILED, FLAKY, PASSED, Result
from .suites import Suite

# In seconds. The longest suites take two hours on two cores.
TIMEOUT = 4 * 3600
GRACE_PERIOD = 120
PROGRESS_INTERVAL = 60
# With these, a suite would pass without having run in full.
CALLER_VARIABLES = """
    API_GAP BINARY DISTRIBUTION IMAGE KUBERNETES MAKEFLAGS MAKELEVEL MAKEOVERRIDES MFLAGS MINORS ONLY POWER_CUT_BOOTS
    COLD FOR MINUTES PROVIDERS QUICK RECIPES REQUESTS SCENARIO SEED
""".split()


class Attempt:
    def __init__(self, suite: Suite, number: int, directory: Path):
        self.suite, self.number = suite, number
        self.log = directory / f"{suite.name}.{len(list(directory.glob(f'{suite.name}.*.log'))) + 1}.log"
        self.log.parent.mkdir(parents=True, exist_ok=True)
        self._start = time.monotonic()
        environment = {name: value for name, value in os.environ.items() if name not in CALLER_VARIABLES}
        with open(self.log, "w") as log:
            # It stays in the terminal's process group, where sudo can read a password and Ctrl-C reaches it.
            self.process = subprocess.Popen(
                suite.command,
                cwd=PROJECT,
                env=environment | {"PYTHONUNBUFFERED": "1"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._start

    @property
    def seed(self) -> str:
        found = re.search(r"\bSEED=(\d+)", self.log.read_text(errors="replace"))
        return found[1] if found else ""

    def tail(self, lines: int) -> str:
        return run("tail", f"--lines={lines}", self.log).rstrip()

    def stop(self):
        """Ends the suite's processes, and gives a lab time to save its logs."""
        # make signals only its own children, and a shell among them passes nothing on.
        processes = _family(self.process.pid)
        for number in [signal.SIGTERM, signal.SIGKILL]:
            for process in processes:
                # sudo forwards the first signal to those that run as root.
                with suppress(OSError):
                    os.kill(process, number)
            deadline = time.monotonic() + GRACE_PERIOD
            while (processes := list(filter(_is_running, processes))) and time.monotonic() < deadline:
                time.sleep(0.2)
        self.process.wait()


def _family(root: int) -> list[int]:
    """Returns a process and its descendants in this PID namespace. A lab ends those in its own."""
    rows = [line.split() for line in run("ps", "-e", "-o", "pid=,ppid=,pidns=").splitlines()]
    own = str(os.stat("/proc/self/ns/pid").st_ino)
    found = [root]
    for parent in found:
        found += [int(pid) for pid, ppid, namespace in rows if int(ppid) == parent and namespace in [own, "-"]]
    return found


def _is_running(process: int) -> bool:
    with suppress(OSError):
        return Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2][0] != "Z"
    return False


class Runner:
    """Saves each result in `directory` as soon as it is known, so that a later run can continue.

    `previous` has the earlier results on this commit, and `estimates` the seconds of each suite."""

    def __init__(
        self,
        directory: Path,
        commit: str,
        previous: dict[str, Result],
        estimates: dict[str, float],
        cores: int,
        attempts: int,
    ):
        self._directory, self._commit, self._estimates = directory, commit, estimates
        self._cores, self._attempts = cores, attempts
        self._results = dict(previous)
        self._waiting: list[Suite] = []
        self._running: list[Attempt] = []
        self._total = 0

    def run(self, suites: list[Suite], check_sources: Callable[[], None] = lambda: None):
        """`check_sources` raises an error if a result would no longer be one of the commit."""
        self._waiting, self._total = list(suites), len(suites)
        next_progress = time.monotonic() + PROGRESS_INTERVAL
        try:
            while self._waiting or self._running:
                self._start_what_fits()
                time.sleep(0.2)
                for attempt in list(self._running):
                    if attempt.seconds > TIMEOUT:
                        self._say(f"{attempt.suite.name} has not ended in {_duration(TIMEOUT)}")
                        attempt.stop()
                    if attempt.process.poll() is not None:
                        check_sources()
                        self._finish(attempt)
                if time.monotonic() > next_progress:
                    next_progress += PROGRESS_INTERVAL
                    for attempt in self._running:
                        self._say(f"{attempt.suite.name}: {textwrap.shorten(attempt.tail(1), 100)}")
        finally:
            for attempt in self._running:
                attempt.stop()

    def _share(self, suite: Suite) -> int:
        return min(suite.cores or self._cores, self._cores)

    def _start_what_fits(self):
        while self._waiting:
            if (
                sum(self._share(attempt.suite) for attempt in self._running) + self._share(self._waiting[0])
                > self._cores
            ):
                return
            self._running.append(Attempt(self._waiting.pop(0), 1, self._directory))
            self._say(f"{self._running[-1].suite.name} starts")

    def _finish(self, attempt: Attempt):
        name = attempt.suite.name
        if attempt.process.returncode != 0:
            outcome, detail = FAILED, attempt.tail(60)
        elif name in self._results and self._results[name].outcome != PASSED:
            outcome, detail = FLAKY, self._results[name].detail
        else:
            outcome, detail = PASSED, ""
        date = time.strftime("%Y-%m-%d %H:%M", time.gmtime())
        self._results[name] = Result(name, outcome, self._commit, date, attempt.seconds, detail, attempt.seed)
        self._results[name].save(self._directory)
        self._running.remove(attempt)
        message = f"{name} {'passed, but is flaky,' if outcome == FLAKY else outcome} in {_duration(attempt.seconds)}"
        if outcome == FAILED and attempt.number < self._attempts:
            self._running.append(Attempt(attempt.suite, attempt.number + 1, self._directory))
            message += ", and runs again"
        if outcome == FAILED:
            message += f". The end of {os.path.relpath(attempt.log)}:\n{textwrap.indent(detail, '    ')}"
        self._say(message)

    def _say(self, text: str):
        left = [(suite, self._estimates[suite.name]) for suite in self._waiting]
        left += [
            (each.suite, max(self._estimates[each.suite.name] - each.seconds, each.seconds / 4))
            for each in self._running
        ]
        shared = sum(seconds * self._share(suite) for suite, seconds in left) / self._cores
        estimate = f", about {_duration(max(shared, *(seconds for _, seconds in left)))} left" if left else ""
        print(f"[{self._total - len(left)}/{self._total}{estimate}] {text}", file=sys.stderr, flush=True)


def _duration(seconds: float) -> str:
    hours, minutes = divmod(round(seconds / 60), 60)
    return f"{hours} h {minutes} min" if hours else f"{minutes} min" if seconds >= 120 else f"{seconds:.0f} s"
