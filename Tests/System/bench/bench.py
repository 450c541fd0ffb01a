"""Compares the throughput of the hub with that of a real etcd on the same disk. `make bench` runs it.

h2load sends requests to both over TLS; to etcd it sends gRPC, as kube-apiserver does. The gRPC messages are encoded by
hand, so that only the standard library is needed. The figures depend on the machine, so only their ratios matter.
"""

import argparse
import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import ssl
import struct
import subprocess
import tempfile
import time
import urllib.request

HUB, ETCD, PEER = (f"https://127.0.0.1:{port}" for port in (17443, 17379, 17380))
PEER = PEER.replace("https", "http")
VALUE = "x" * 2048
MAPS = "/api/v1/namespaces/{}/configmaps"


def field(number: int, value: bytes) -> bytes:
    """Encodes a bytes field in protobuf."""
    size, length = len(value), b""
    while size > 0x7F:
        length += bytes([size & 0x7F | 0x80])
        size >>= 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + value


def grpc(*fields: tuple[int, bytes]) -> bytes:
    """Encodes an uncompressed gRPC message, with its length prefix."""
    message = b"".join(field(*each) for each in fields)
    return b"\0" + struct.pack(">I", len(message)) + message


class Bench:
    def __init__(self, corbel: str, directory: pathlib.Path, seconds: int, objects: int):
        self.corbel, self.directory, self.seconds, self.objects = corbel, directory, seconds, objects
        self.programs: list[subprocess.Popen] = []

    # The servers

    def start(self) -> None:
        hub = self.directory / "hub"
        self.run(self.corbel, "serve", "--data-dir", hub, "--listen", HUB.removeprefix("https://"))
        self.context = ssl._create_unverified_context()
        self.wait(HUB + "/readyz")
        pki = hub / "pki"
        self.run(
            "etcd",
            "--data-dir",
            self.directory / "etcd",
            "--listen-client-urls",
            ETCD,
            "--advertise-client-urls",
            ETCD,
            "--listen-peer-urls",
            PEER,
            "--initial-advertise-peer-urls",
            PEER,
            "--initial-cluster",
            f"default={PEER}",
            "--cert-file",
            pki / "server.pem",
            "--key-file",
            pki / "server.key",
        )
        self.wait(ETCD + "/health")
        token = subprocess.run([self.corbel, "token", "--data-dir", hub], capture_output=True, text=True, check=True)
        self.headers = {"authorization": f"Bearer {token.stdout.strip()}", "content-type": "application/json"}

    def run(self, *command) -> None:
        log = open(self.directory / f"{pathlib.Path(command[0]).name}.log", "w")
        self.programs.append(subprocess.Popen([str(word) for word in command], stdout=log, stderr=log))

    def stop(self) -> None:
        for program in self.programs:
            program.terminate()
        for program in self.programs:
            program.wait()

    def wait(self, url: str) -> None:
        for _ in range(600):
            try:
                urllib.request.urlopen(url, context=self.context)
                return
            except OSError:
                time.sleep(0.1)
        raise SystemExit(f"{url} does not respond; the logs are in {self.directory}")

    def resident(self) -> int:
        """Returns the resident memory of the hub in kB."""
        status = pathlib.Path(f"/proc/{self.programs[0].pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1])

    # Requests

    def request(self, path: str, body: dict | None = None, url: str = HUB) -> dict:
        data = json.dumps(body).encode() if body is not None else None
        # etcd would reject the hub's token.
        request = urllib.request.Request(url + path, data, self.headers if url == HUB else {})
        with urllib.request.urlopen(request, context=self.context) as response:
            return json.load(response)

    def metrics(self) -> str:
        request = urllib.request.Request(HUB + "/metrics", headers=self.headers)
        with urllib.request.urlopen(request, context=self.context) as response:
            return response.read().decode()

    def load(self, url: str, clients: int, body: bytes | None, *options: str, patches: bool = False) -> str:
        """Sends requests as fast as responses arrive, one at a time per client, and returns the output of h2load."""
        command = ["h2load", "--threads=1", f"--clients={clients}", *options]
        headers = self.headers
        if patches:
            command.append("--header=:method: PATCH")
            headers = headers | {"content-type": "application/json-patch+json"}
        if url.startswith(ETCD):
            command += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
        else:
            command += [f"--header={name}: {value}" for name, value in headers.items()]
        with tempfile.NamedTemporaryFile(dir=self.directory) as file:
            if body is not None:
                file.write(body)
                file.flush()
                command.append(f"--data={file.name}")
            output = subprocess.run([*command, url], capture_output=True, text=True, check=True).stdout
        if " 0 failed, 0 errored" not in output or " 0 4xx, 0 5xx" not in output:
            raise SystemExit(f"{url} failed:\n{output}")
        return output

    def rate(self, url: str, clients: int, body: bytes | None = None, patches: bool = False) -> float:
        options = (f"--duration={self.seconds}", "--warm-up-time=1", "--max-concurrent-streams=1")
        output = self.load(url, clients, body, *options, patches=patches)
        return float(re.search(r"finished in .*?, ([\d.]+) req/s", output)[1])

    def rate_of_all(self, clients: int, of_one) -> float:
        """Returns the total rate of several instances of h2load, each of which uses its own object."""
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            return sum(pool.map(of_one, range(clients)))

    def milliseconds(self, url: str, body: bytes | None = None) -> float:
        output = self.load(url, 1, body, "--requests=10", "--max-concurrent-streams=1")
        duration, unit = re.search(r"finished in ([\d.]+)(us|ms|s)", output).groups()
        return float(duration) * {"us": 0.001, "ms": 1, "s": 1000}[unit] / 10

    # The table

    def table(self) -> None:
        one = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "one"}, "data": {"k": VALUE}}
        any_name = json.dumps(one | {"metadata": {"generateName": "b-"}}).encode()
        self.request(MAPS.format("default"), one)
        self.request("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "many"}})
        put, key = grpc((1, b"one"), (2, VALUE.encode())), grpc((1, b"one"))
        for client in range(64):
            halves = {"k": VALUE[:1024], "l": "y" * 1024}
            self.request(MAPS.format("default"), one | {"metadata": {"name": f"of-{client}"}, "data": halves})
        # The same patch changes an object each time, since it swaps two values.
        swap = json.dumps(
            [
                {"op": "copy", "from": "/data/k", "path": "/data/m"},
                {"op": "move", "from": "/data/l", "path": "/data/k"},
                {"op": "move", "from": "/data/m", "path": "/data/l"},
            ]
        ).encode()
        print(f"{'':34}{'hub':>12}{'etcd':>12}{'ratio':>8}")
        for clients in (1, 16, 64):
            self.row(
                f"creates of 2 kB, {clients} clients",
                "/s",
                self.rate(HUB + MAPS.format("default"), clients, any_name),
                self.rate(ETCD + "/etcdserverpb.KV/Put", clients, put),
            )
            self.row(
                f"updates of 2 kB, {clients} clients",
                "/s",
                self.rate_of_all(
                    clients, lambda n: self.rate(HUB + MAPS.format("default") + f"/of-{n}", 1, swap, True)
                ),
                self.rate_of_all(
                    clients,
                    lambda n: self.rate(ETCD + "/etcdserverpb.KV/Put", 1, grpc((1, b"of-%d" % n), (2, VALUE.encode()))),
                ),
            )
            self.row(
                f"gets, {clients} clients",
                "/s",
                self.rate(HUB + MAPS.format("default") + "/one", clients),
                self.rate(ETCD + "/etcdserverpb.KV/Range", clients, key),
            )
        self.fill(any_name)
        count = self.request(MAPS.format("default") + "?limit=1")["metadata"].get("remainingItemCount", 0)
        print(f"memory with {count + 1 + self.objects:,} objects: {self.resident() // 1024} MB")
        self.row(
            f"a list of {self.objects:,}",
            " ms",
            self.milliseconds(HUB + MAPS.format("many")),
            self.milliseconds(ETCD + "/etcdserverpb.KV/Range", grpc((1, b"m/"), (2, b"m0"))),
        )
        self.watch(any_name)
        self.idle_watches("on connections of their own", connections=1000, streams=1)
        self.idle_watches("on shared connections", connections=10, streams=1000)

    def curve(self, largest: int) -> None:
        """Prints the hub's CPU time per request and per event as its store grows. Other load affects CPU time least."""
        one = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "one"}, "data": {"k": VALUE}}
        any_name = json.dumps(one | {"metadata": {"generateName": "b-"}}).encode()
        maps = HUB + MAPS.format("default")
        self.request(MAPS.format("default"), one)
        self.request("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "many"}})
        print(f"{'objects':>9}{'a create':>12}{'a get':>12}{'an event':>12}{'memory':>10}")
        size, stored = 1000, 0
        while size <= largest:
            self.load(
                HUB + MAPS.format("many"), 64, any_name, f"--requests={size - stored}", "--max-concurrent-streams=1"
            )
            create = self.cost(
                lambda: self.load(maps, 16, any_name, "--requests=2000", "--max-concurrent-streams=1"), 2000
            )
            get = self.cost(
                lambda: self.load(maps + "/one", 16, None, "--requests=5000", "--max-concurrent-streams=1"), 5000
            )
            stored = size + 2000
            event = self.event_cost(any_name, create)
            print(
                f"{size:>9,}{create:>9.0f} µs{get:>9.0f} µs{event:>9.1f} µs{self.resident() // 1024:>7} MB", flush=True
            )
            size *= 10

    def cost(self, work, count: int) -> float:
        """Returns the hub's CPU time per operation, in microseconds."""
        before = self.cpu_time()
        work()
        return (self.cpu_time() - before) / count * 1e6

    def cpu_time(self) -> float:
        fields = pathlib.Path(f"/proc/{self.programs[0].pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def event_cost(self, body: bytes, create: float) -> float:
        """Returns the CPU time per delivered event, from 200 changes in a separate namespace with 1,000 watches."""
        watches, changes = 1000, 200
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"generateName": "watched-"}}
        maps = MAPS.format(self.request("/api/v1/namespaces", namespace)["metadata"]["name"])
        with self.open_watches(maps, connections=10, streams=100, seconds=30):
            options = (f"--requests={changes}", "--rps=50", "--max-concurrent-streams=1")

            def write_changes() -> None:
                self.load(HUB + maps, 1, body, *options)
                time.sleep(1)

            return (self.cost(write_changes, changes) - create) / watches

    def row(self, name: str, unit: str, ours: float, theirs: float) -> None:
        print(f"{name:34}{ours:>9,.0f}{unit:3}{theirs:>9,.0f}{unit:3}{ours / theirs:>8.2f}", flush=True)

    def fill(self, body: bytes) -> None:
        """Stores the same objects in both; in etcd through its JSON gateway, a hundred per transaction."""
        self.load(HUB + MAPS.format("many"), 64, body, f"--requests={self.objects}", "--max-concurrent-streams=1")
        value = base64.b64encode(VALUE.encode()).decode()
        for first in range(0, self.objects, 100):
            keys = (base64.b64encode(b"m/%07d" % key).decode() for key in range(first, first + 100))
            puts = [{"requestPut": {"key": key, "value": value}} for key in keys]
            self.request("/v3/kv/txn", {"success": puts}, ETCD)

    def watch(self, body: bytes) -> None:
        """Measures a thousand watches on ten connections, with a hundred changes per second for each of them."""
        watches, changes = 1000, 100
        maps = MAPS.format("many")
        revision = self.request(maps + "?limit=1")["metadata"]["resourceVersion"]
        size = len(json.dumps(self.request(maps + "?limit=1")["items"][0], separators=(",", ":"))) + 29
        timeout = self.seconds + 4
        url = f"{HUB}{maps}?watch=true&resourceVersion={revision}&timeoutSeconds={timeout}"
        command = ["h2load", "--threads=1", "--clients=10", "--max-concurrent-streams=100", f"--requests={watches}"]
        command += [f"--header={name}: {value}" for name, value in self.headers.items()]
        reader = subprocess.Popen([*command, url], stdout=subprocess.PIPE, text=True)
        time.sleep(2)
        self.load(
            HUB + maps,
            1,
            body,
            f"--requests={changes * self.seconds}",
            f"--rps={changes}",
            "--max-concurrent-streams=1",
        )
        output = reader.communicate()[0]
        received = int(re.search(r"\((\d+)\) data", output)[1]) / size
        expected = watches * changes * self.seconds
        print(f"events to {watches:,} watches: {received / self.seconds:,.0f}/s of {expected / self.seconds:,.0f}/s")

    def idle_watches(self, where: str, connections: int, streams: int) -> None:
        """Measures the memory of a watch that has no events."""
        before = self.resident()
        with self.open_watches(MAPS.format("default"), connections, streams, seconds=self.seconds + 60):
            per_watch = (self.resident() - before) / (connections * streams)
            print(f"an idle watch {where}: {per_watch:.1f} kB", flush=True)

    @contextlib.contextmanager
    def open_watches(self, maps: str, connections: int, streams: int, seconds: int):
        revision = self.request(maps + "?limit=1")["metadata"]["resourceVersion"]
        url = f"{HUB}{maps}?watch=true&resourceVersion={revision}&timeoutSeconds={seconds}"
        count = connections * streams
        command = ["h2load", "--threads=1", f"--clients={connections}", f"--max-concurrent-streams={streams}"]
        command += [f"--requests={count}", *(f"--header={name}: {value}" for name, value in self.headers.items())]
        reader = subprocess.Popen([*command, url], stdout=subprocess.DEVNULL)
        try:
            self.wait_for_watches(count)
            yield
        finally:
            reader.kill()
            reader.wait()

    def wait_for_watches(self, count: int) -> None:
        for _ in range(300):
            open_watches = re.findall(r'^apiserver_longrunning_requests.*"configmaps".* (\d+)$', self.metrics(), re.M)
            if sum(map(int, open_watches)) >= count:
                return
            time.sleep(0.1)
        raise SystemExit(f"{count} watches are not open within half a minute")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corbel", help="the program to measure, built for release")
    parser.add_argument("--directory", default=".", help="a directory on the disk to measure")
    parser.add_argument("--seconds", type=int, default=5, help="the duration of each measurement")
    parser.add_argument("--objects", type=int, default=10_000, help="the number of objects in the listed collection")
    parser.add_argument("--curve", type=int, metavar="OBJECTS", help="CPU time from 1,000 objects up to OBJECTS")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=options.directory, prefix="bench-") as directory:
        bench = Bench(options.corbel, pathlib.Path(directory), options.seconds, options.objects)
        try:
            bench.start()
            if options.curve:
                bench.curve(options.curve)
            else:
                bench.table()
        finally:
            bench.stop()


if __name__ == "__main__":
    main()
