"""Pushes and pulls a large blob at the hub and at Debian's docker-registry, over TLS and on the same disk.

Usage: registry.py CORBEL DOCKER_REGISTRY [MEGABYTES]"""

import hashlib
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from corbel_dev.lab.shell import PROJECT

ROUNDS = 3
VERSIONS = ["--http1.1", "--http2"]


class Server:
    def __init__(self, process: subprocess.Popen, url: str, options: list):
        self.process, self.url, self.options = process, url, options

    def curl(self, path: str, *options) -> dict:
        """Returns curl's report of a request, and the header Location."""
        url = path if path.startswith("https:") else self.url + path
        result = subprocess.run(
            [
                "curl",
                "-sS",
                "--fail",
                "-H",
                "Expect:",
                "--output",
                "/dev/null",
                "--write-out",
                "%{json}\n%header{location}",
                *map(str, self.options + list(options)),
                url,
            ],
            check=True,
            stdout=subprocess.PIPE,
            text=True,
        )
        report, location = result.stdout.split("\n")
        return json.loads(report) | {"location": location}

    def transfer(self, blob: Path, digest: str, version: str) -> tuple[float, float]:
        """Pushes as containerd does, pulls, and deletes. Returns the seconds of the push and of the pull."""
        os.sync()
        upload = self.curl("/v2/default/bench/blobs/uploads/", "-X", "POST")["location"]
        push = self.curl(f"{upload}{'&' if '?' in upload else '?'}digest={digest}", version, "--upload-file", blob)
        pull = self.curl(f"/v2/default/bench/blobs/{digest}", version)
        assert pull["size_download"] == blob.stat().st_size
        self.curl(f"/v2/default/bench/blobs/{digest}", "-X", "DELETE")
        return push["time_total"], pull["time_total"]

    def megabytes(self, field: str) -> float:
        return int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1]) / 1000


def start_hub(program: str, data: Path) -> Server:
    process = subprocess.Popen(
        [program, "serve", "--data-dir", data, "--listen", "127.0.0.1:0", "--end-with-input"],
        stdin=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    url = next(line.split()[-1] for line in process.stderr if line.startswith("serving on"))
    pki = data / "pki"
    return Server(process, url, ["--cacert", pki / "ca.pem", "--cert", pki / "admin.pem", "--key", pki / "admin.key"])


def start_docker_registry(program: str, directory: Path, pki: Path) -> Server:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    (directory / "config.json").write_text(
        json.dumps(
            {
                "version": 0.1,
                "storage": {"filesystem": {"rootdirectory": f"{directory}/docker"}, "delete": {"enabled": True}},
                "http": {"addr": address, "tls": {"certificate": f"{pki}/server.pem", "key": f"{pki}/server.key"}},
            }
        )
    )
    process = subprocess.Popen(
        [program, "serve", directory / "config.json"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    server = Server(process, f"https://{address}", ["--cacert", pki / "ca.pem"])
    server.curl("/v2/", "--retry", 10, "--retry-connrefused", "--no-show-error")
    return server


def write_blob(path: Path, megabytes: int) -> str:
    digest = hashlib.sha256()
    with open(path, "wb") as file:
        for _ in range(megabytes):
            digest.update(chunk := os.urandom(1_000_000))
            file.write(chunk)
    return "sha256:" + digest.hexdigest()


def compare(hub: Server, reference: Server, directory: Path, megabytes: int):
    digest = write_blob(directory / "blob", megabytes)
    time.sleep(2)
    before = hub.megabytes("VmRSS")
    # Resets the peak, which the start of the hub has set.
    Path(f"/proc/{hub.process.pid}/clear_refs").write_text("5")
    print(f"| {megabytes} MB, median of {ROUNDS} | hub, MB/s | docker-registry, MB/s | ratio |\n|---|---|---|---|")
    for version in VERSIONS:
        seconds = {hub: [], reference: []}
        for _ in range(ROUNDS):
            for server in seconds:
                seconds[server].append(server.transfer(directory / "blob", digest, version))
                # docker-registry keeps a deleted blob, and would not write it again.
                subprocess.run(["rm", "-rf", directory / "docker/docker"], check=True)
        for index, action in enumerate(["push", "pull"]):
            ours, theirs = (megabytes / statistics.median(each[index] for each in times) for times in seconds.values())
            print(f"| {action}, {version[2:]} | {ours:.0f} | {theirs:.0f} | {ours / theirs:.2f} |", flush=True)
    print(f"\nThe hub's memory grew by at most {hub.megabytes('VmHWM') - before:.0f} MB, from {before:.0f} MB.")


def main(corbel: str, docker_registry: str, megabytes: str = "1000"):
    with tempfile.TemporaryDirectory(dir=PROJECT / ".build") as scratch:
        directory, servers = Path(scratch), []
        try:
            servers.append(start_hub(corbel, directory / "hub"))
            servers.append(start_docker_registry(docker_registry, directory, directory / "hub/pki"))
            compare(*servers, directory, int(megabytes))
        finally:
            for server in servers:
                server.process.kill()
                server.process.wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
