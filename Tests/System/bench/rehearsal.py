"""How long it takes to plan and rehearse a change, for one cluster and for a fleet. `make bench-rehearsal` runs it.

A hub holds clusters of three hosts on a profile of eight small layers, each cluster with a variable of its own. The
change is to a setting of the kubelet in that profile. The hosts are only announced, so the clusters have their
revisions but do not run; a rehearsal starts from a healthy cluster either way.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import tempfile
import time

HAS_CHANGES = 2  # the exit code of `corbel plan`


def manifest(kind: str, name: str, spec: dict, api_version: str = "corbel.dev/v1alpha1") -> dict:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def documents(objects: list[dict]) -> str:
    return "\n---\n".join(map(json.dumps, objects))


def workloads(name: str) -> list[dict]:
    """Returns the manifests of a layer with a Deployment and a DaemonSet."""
    labels = {"app": name}
    container = {"name": name, "image": "registry.k8s.io/pause:3.10", "args": ["{{ .corbel.var.network }}"]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    objects = [manifest(kind, name, spec, "apps/v1") for kind in ("Deployment", "DaemonSet")]
    return [{"name": "workloads", "content": documents(objects)}]


def profile(max_pods: int) -> list[dict]:
    """Returns the manifests of the profile and its packs."""
    values = {
        "os": {"options": {"system": {"uri": "corbel/system:1.0.0@sha256:" + "0" * 64}}},
        "k8s": {"cluster": {"config": {"kubeletConfiguration": {"maxPods": max_pods}}}},
    }
    packs, layers = [], []
    for layer, name in (
        ("os", "system"),
        ("k8s", "edge-k8s"),
        ("cni", "network"),
        ("csi", "storage"),
        *(("addon", f"add-on-{letter}") for letter in "abcd"),
    ):
        reference = {"name": name, "version": "1.33.6"}
        content = {} if layer in values else {"manifests": workloads(name)}
        packs.append(manifest("Pack", f"{name}-1.33.6", {**reference, "layer": layer, **content}))
        layers.append({"name": name, "type": layer, "pack": reference, "values": json.dumps(values.get(layer, {}))})
    spec = {"type": "full", "version": "1.0.0", "variables": [{"name": "network"}], "layers": layers}
    return [*packs, manifest("ClusterProfile", "shop", spec)]


def site(number: int) -> list[dict]:
    """Returns the manifests of three hosts and their cluster."""
    hosts = [f"shop-{number}-{letter}" for letter in "abc"]
    cluster = {
        "profiles": [{"name": "shop", "version": "1.0.0"}],
        "variables": {"network": f"10.{number // 256}.{number % 256}.0/24"},
        "pools": [{"name": "control-plane", "role": "control-plane", "hosts": hosts}],
    }
    return [*(manifest("EdgeHost", host, {}) for host in hosts), manifest("EdgeCluster", f"shop-{number}", cluster)]


class Hub:
    def __init__(self, corbel: str, directory: pathlib.Path):
        self.corbel, self.directory = corbel, directory

    @contextlib.contextmanager
    def serving(self):
        command = [self.corbel, "serve", "--data-dir", self.directory, "--listen", "127.0.0.1:17443"]
        with tempfile.TemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log) as server:
            try:
                wait("the hub to respond", lambda: self.call("get", "edgeclusters").returncode == 0, seconds=60)
                yield
            finally:
                server.terminate()

    def call(self, *arguments, text: str = "") -> subprocess.CompletedProcess:
        command = [self.corbel, *arguments, "--kubeconfig", self.directory / "admin.kubeconfig", "-o", "json"]
        return subprocess.run(command, input=text, capture_output=True, text=True)

    def output(self, *arguments, text: str = "", code: int = 0) -> str:
        done = self.call(*arguments, text=text)
        if done.returncode != code:
            raise SystemExit(f"corbel {arguments[0]} exited with {done.returncode}:\n{done.stderr[-2000:]}")
        return done.stdout

    def fill(self, clusters: int) -> None:
        def have_revisions() -> bool:
            items = json.loads(self.output("get", "edgeclusters"))["items"]
            return sum("latestRevision" in item.get("status", {}) for item in items) == clusters

        sites = [item for number in range(1, clusters + 1) for item in site(number)]
        for objects in (profile(max_pods=110), sites):
            self.output("apply", "--no-wait", "-f", "-", text=documents(objects))
        wait("every cluster to have a revision", have_revisions, seconds=60 + clusters)

    def seconds_of_plan(self, *arguments: str, forecasts: int) -> float:
        """Plans the change, and checks that as many clusters as expected have a forecast with the ending Completes."""
        start = time.monotonic()
        plan = self.output("plan", *arguments, "-f", "-", text=documents(profile(max_pods=120)), code=HAS_CHANGES)
        seconds = time.monotonic() - start
        endings = [(cluster.get("forecast") or {}).get("ending") for cluster in json.loads(plan)["clusters"]]
        if endings.count("Completes") != forecasts:
            raise SystemExit(f"{endings.count('Completes')} rehearsals completed instead of {forecasts}")
        return seconds


def wait(what: str, condition, seconds: int) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"timed out after {seconds} s waiting for {what}")
        time.sleep(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corbel", help="the program to measure, built for release")
    parser.add_argument("--clusters", type=int, default=1000, help="the size of the fleet")
    parser.add_argument("--runs", type=int, default=3, help="the number of runs per median")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bench-") as directory:
        hub = Hub(options.corbel, pathlib.Path(directory) / "hub")

        def median(*arguments: str, forecasts: int) -> float:
            runs = (hub.seconds_of_plan(*arguments, forecasts=forecasts) for _ in range(options.runs))
            return statistics.median(runs)

        with hub.serving():
            print(f"creating {options.clusters:,} clusters", flush=True)
            hub.fill(options.clusters)
            print(f"{'':20}{'plan':>10}{'rehearsed':>12}")
            for name, arguments, count in (("one cluster", ["shop-1"], 1), ("all clusters", [], options.clusters)):
                alone, rehearsed = median(*arguments, forecasts=0), median(*arguments, "--rehearse", forecasts=count)
                print(f"{name:20}{alone:>8.2f} s{rehearsed:>10.2f} s", flush=True)


if __name__ == "__main__":
    main()
