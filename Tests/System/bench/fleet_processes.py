"""The processes of `fleet.py`: hubs, their etcd, and the load generators."""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import time

from ..support import hub as conformance
from ..support import seaweedfs
from . import console, history
from .rehearsal import wait

ETCD, ETCD_PEER, FIRST_BUCKET_PORT = "127.0.0.1:17379", "127.0.0.1:17380", 17390
# A process may be limited to 20,000 open files.
HOSTS_PER_PROCESS = 18_000
STARTED = time.monotonic()


def note(text: str) -> None:
    print(f"[{time.monotonic() - STARTED:4.0f} s] {text}", file=sys.stderr, flush=True)


def follow(what: str, total: int, count, stall_seconds: int = 180) -> None:
    """Shows progress until `count` returns `total`."""
    start = shown = advanced = time.monotonic()
    first = best = previous = count()
    while (done := count()) < total:
        now = time.monotonic()
        if done > best:
            best, advanced = done, now
        if now - advanced > stall_seconds:
            raise SystemExit(f"{what}: stuck at {done:,} of {total:,}; --directory keeps the hubs' logs")
        if now - shown >= 5:
            note(f"{what}: {done:,} of {total:,}, {(done - previous) / (now - shown):,.0f}/s")
            shown, previous = now, done
        time.sleep(0.1)
    note(f"{what}: {total:,}, {(total - first) / (time.monotonic() - start):,.0f}/s on average")


def cpu_seconds(process: subprocess.Popen) -> float:
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def anonymous_bytes(process: subprocess.Popen) -> int:
    if process.poll() is not None:
        raise SystemExit(f"{process.args[0]} has exited with {process.returncode}; --directory keeps its log")
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1]) * 1024


def stop(processes: list[subprocess.Popen]) -> None:
    """Stops processes in an orderly way if they can, so that a leader releases its lease."""
    for process in processes:
        process.terminate()
    for process in processes:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(10)
        process.kill()
        process.wait()


@contextlib.contextmanager
def bucket_options(directory: pathlib.Path):
    """Serves a bucket, and yields the options with which a hub uses it."""
    directory.mkdir(exist_ok=True)
    note("starting SeaweedFS")
    # Its data is bound to its ports.
    with seaweedfs.serving(directory, range(FIRST_BUCKET_PORT, FIRST_BUCKET_PORT + seaweedfs.PORT_COUNT)) as url:
        yield seaweedfs.hub_options(url, directory)


class Administrator(console.Hub):
    """A client of one hub."""

    def send(self, *request):
        try:
            return super().send(*request)
        except (OSError, http.client.HTTPException):
            # The hub has restarted, or has closed an idle connection.
            return super().send(*request)

    def create(self, collection: str, item: dict) -> None:
        """Creates an object, unless an interrupted run has."""
        response, _ = self.send("POST", collection, json.dumps(item).encode(), [("content-type", "application/json")])
        if response.status not in (201, 409):
            self.call("POST", collection, item)


class Hub(conformance.Hub):
    def __init__(self, corbel: str, directory: pathlib.Path, options: list[str], port: int):
        directory.mkdir(exist_ok=True)
        super().__init__(corbel, directory, options)
        self.log.unlink(missing_ok=True)
        self.port, self.address, self.api = port, f"127.0.0.1:{port}", Administrator(corbel, self.data, port)

    def leads(self) -> bool:
        return re.findall(r"(started|stopped) leading", self.log.read_text())[-1:] == ["started"]


class Servers(contextlib.ExitStack):
    """One hub over SQLite, or several over etcd, with all their data in one directory."""

    def __init__(self, corbel: str, directory: pathlib.Path, count: int, options: list[str]):
        super().__init__()
        self.corbel, self.directory, self.count, self.options = corbel, directory, count, options
        self.hubs: list[Hub] = []
        self.etcd = self.started = None

    def start_leader(self) -> Hub:
        self.directory.mkdir(exist_ok=True)
        if self.count > 1:
            self.start_etcd()
            # Only its log tells which hub holds the lease.
            self.options = [*self.options, "--store", f"etcd://{ETCD}", "--log-level", "info"]
        self.callback(self.stop_hubs)
        self.start_hubs(1)
        return self.leader()

    def start_hubs(self, count: int) -> None:
        for index in range(len(self.hubs), count):
            options = [*self.options, *(f"--recovery-key={first.data}/pki/recovery.key" for first in self.hubs[:1])]
            self.hubs.append(Hub(self.corbel, self.directory / f"hub-{index + 1}", options, console.PORT + index))
            self.hubs[-1].start()
        self.started = time.monotonic()

    def stop_hubs(self) -> None:
        stop([hub.process for hub in self.hubs if hub.process])
        self.hubs = []

    def store(self):
        """Returns the store, for use while no hub runs."""
        return history.Etcd(ETCD, "/corbel") if self.etcd else history.SQLite(self.directory)

    def finish_start(self, hosts: int, jobs=lambda: 0) -> None:
        """Waits until the hubs have also done the work that they defer after a start."""
        seconds = max(0, self.started + history.start_seconds(hosts) - time.monotonic())
        note(f"waiting {seconds:.0f} s for the work that follows a start")
        time.sleep(seconds)
        self.settle(hosts, jobs)

    def start_etcd(self) -> None:
        url, peer = f"http://{ETCD}", f"http://{ETCD_PEER}"
        self.etcd = subprocess.Popen(
            [
                "etcd",
                "--data-dir",
                self.directory / "etcd",
                "--quota-backend-bytes",
                str(8 << 30),
                "--listen-client-urls",
                url,
                "--advertise-client-urls",
                url,
                "--listen-peer-urls",
                peer,
                "--initial-advertise-peer-urls",
                peer,
                "--initial-cluster",
                f"default={peer}",
            ],
            stderr=self.enter_context(open(self.directory / "etcd.log", "w")),
        )
        self.callback(stop, [self.etcd])
        health = ["curl", "--fail", "-s", "--max-time", "5", f"{url}/health"]
        wait("etcd to respond", lambda: subprocess.run(health, capture_output=True).returncode == 0, seconds=120)
        if self.etcd.poll() is not None:
            raise SystemExit(f"another etcd listens on {ETCD}; stop it")

    def leader(self) -> Hub:
        if self.etcd:
            wait("a hub to lead", lambda: any(map(Hub.leads, self.hubs)), seconds=180)
        return max(self.hubs, key=Hub.leads)

    def etcd_requests(self) -> dict[str, float]:
        if not self.etcd:
            return {}
        metrics = subprocess.check_output(["curl", "--fail", "-s", f"http://{ETCD}/metrics"], text=True)
        return {
            f"etcd {title}": float(re.search(rf"^etcd_mvcc_{name}_total (\S+)", metrics, re.MULTILINE)[1])
            for title, name in [("reads", "range"), ("writes", "put")]
        }

    def memory(self) -> int:
        return sum(anonymous_bytes(hub.process) for hub in self.hubs)

    def memory_by_process(self) -> str:
        processes = {f"hub {hub.address}": hub.process for hub in self.hubs} | {"etcd": self.etcd}
        return ", ".join(f"{name} {anonymous_bytes(each) / 1e6:,.0f} MB" for name, each in processes.items() if each)

    def settle(self, hosts: int, jobs=lambda: 0, quiet_seconds: int = 2) -> None:
        """Waits until hosts and hubs do little more than heartbeats and hourly reports cause."""
        quiet = 0
        for attempt in range(1, 901):
            before = sum(cpu_seconds(hub.process) for hub in self.hubs)
            time.sleep(2)
            cores = (sum(cpu_seconds(hub.process) for hub in self.hubs) - before) / 2
            quiet = quiet + 2 if jobs() <= hosts / 1000 and cores < min(0.6, 0.05 + hosts / 100_000) else 0
            if quiet >= quiet_seconds:
                return
            if attempt % 10 == 0:
                note(f"settling: the hubs use {cores:.2f} cores, the hosts have {jobs():,} jobs")
        print("the hubs have not settled within half an hour; continuing", flush=True)


class Generators(contextlib.ExitStack):
    """As many processes of the program in `fleet/` as the hosts need."""

    def __init__(self, program: str, keys: pathlib.Path):
        super().__init__()
        self.program, self.keys, self.processes = program, keys, []
        self.samples = collections.defaultdict(list)
        self.errors, self.errors_shown = collections.Counter(), time.monotonic()
        self.callback(self.show_errors)

    def start(self, verb: str, hubs: list[Hub], hosts: list[dict]) -> None:
        process = self.enter_context(
            subprocess.Popen(
                [self.program, "-pki", hubs[0].data / "pki", "-keys", self.keys],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            )
        )
        self.processes.append(process)
        self.send(process, verb=verb, hubs=[hub.address for hub in hubs], hosts=hosts)

    def play(self, servers: Servers, hosts: list[dict]) -> float:
        """Returns once all hosts have a session and the hubs have settled, with the seconds until the former."""
        began = time.monotonic()
        for first in range(0, len(hosts), HOSTS_PER_PROCESS):
            batch = hosts[first : first + HOSTS_PER_PROCESS]
            self.start("play", servers.hubs, batch)
            follow("sessions", first + len(batch), lambda: self.counts()["sessions"])
        seconds = time.monotonic() - began
        servers.settle(len(hosts), lambda: self.counts()["jobs"])
        return seconds

    def counts(self) -> collections.Counter:
        """Returns the totals of all processes, and collects their samples."""
        if time.monotonic() - self.errors_shown > 5:
            self.show_errors()
        return sum((self.send(process, verb="report") for process in self.processes), collections.Counter())

    def sample(self, name: str) -> float:
        """Waits for the first sample of a name."""
        deadline = time.monotonic() + 120
        while not self.samples[name]:
            if time.monotonic() > deadline:
                raise SystemExit(f"timed out waiting for the {name}")
            time.sleep(0.05)
            self.counts()
        return self.samples[name][0]

    def send(self, process: subprocess.Popen, **command) -> collections.Counter:
        print(json.dumps(command), file=process.stdin, flush=True)
        if not (line := process.stdout.readline()):
            raise SystemExit(f"a generator has exited with {process.wait()}")
        report = json.loads(line)
        self.errors.update(report["errors"])
        for name, values in report["samples"].items():
            self.samples[name] += values
        return collections.Counter(report["counts"])

    def show_errors(self) -> None:
        for error, count in self.errors.most_common(4):
            note(f"  {count:,} times: {error}")
        self.errors, self.errors_shown = collections.Counter(), time.monotonic()
