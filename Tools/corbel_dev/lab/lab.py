"""A hub, its hosts, and the one cluster that they become."""

import copy
import fcntl
import json
import re
import shutil
import tempfile
import time
from collections.abc import Callable, Collection
from contextlib import contextmanager, suppress
from pathlib import Path

from . import cgroups, distribution, network, systems
from .api import API, field, name
from .disk import DATA_SIZE, PlainDisk
from .host import Host
from .hub import Hub
from .shell import LabError

CLUSTER = "shop-1"
PACKS = Path(__file__).with_name("packs")
PROFILE = "lab"
FIRST_VERSION = "1.0.0"
# The collection of each of Corbel's kinds is below this path at the hub.
CORBEL_API = "/apis/corbel.dev/v1alpha1/namespaces/default"
# Where a site has Corbel's objects.
SITE_NAMESPACE = "corbel-system"
SITE_API = f"/apis/corbel.dev/v1alpha1/namespaces/{SITE_NAMESPACE}"
# Marks a directory that a lab has created, and that the next one may therefore empty.
MARK = ".corbel-lab"


class Lab:
    """A context manager for use within `claim_directory` and `isolated`. Leaving it deletes the disks, not the logs."""

    def __init__(self, directory: Path, groups: list[Path], hub_port: int = network.HUB_PORT):
        self.directory = directory
        self.hub = Hub(directory, hub_port)
        self.hosts: dict[str, Host] = {}
        #: The machines that belong to no cluster.
        self._servers: list[Host] = []
        #: The cluster's API at its virtual IP, after `connect`.
        self.site: API | None = None
        #: Further fields of `agent.json`, for new hosts without user data.
        self.agent_settings = {}
        self._groups = groups

    def __enter__(self) -> "Lab":
        network.create_bridge()
        return self

    def __exit__(self, *_):
        for host in [*self.hosts.values(), *self._servers]:
            host.cut_power()
            host.disk.remove()
        self.hub.kill()
        shutil.rmtree(self.hub.data / "registry", ignore_errors=True)

    def start_hub(self, kubernetes: systems.Kubernetes | None = None, system: systems.System | None = None):
        """Starts a new hub with the first OS image and Kubernetes, the lab's packs and its profile."""
        self.hub.start()
        self.fill_hub(kubernetes, system)

    def fill_hub(self, kubernetes: systems.Kubernetes | None = None, system: systems.System | None = None):
        self.hub.publish(system or systems.system(FIRST_VERSION))
        kubernetes = kubernetes or systems.kubernetes()
        self.hub.publish(kubernetes)
        pack = json.dumps({"name": distribution.PACK, "version": kubernetes.version})
        profile = shutil.copytree(PACKS, self.directory / "packs", dirs_exist_ok=True) / "profile.yaml"
        profile.write_text(re.sub(r"\{name: edge-k8s, .*?\}", pack, profile.read_text()))
        self.hub.corbel("apply", "-f", profile.parent)

    def add_host(
        self,
        system: systems.System | None = None,
        token: str | None = None,
        user_data: dict | None = None,
        trusted_key: Path | None = None,
        settings: dict[str, str] | None = None,
        data_size: int = DATA_SIZE,
    ) -> Host:
        """Switches on a new host, by default with the first OS image and a new token. It registers by itself.

        With `user_data`, it configures itself from that instead, as after an installation. `settings` are files in
        `etc/` that it has with any OS image."""
        host = Host(len(self.hosts) + 1, self.directory, self._groups)
        self.hosts[host.name] = host
        files = {"user-data.json": json.dumps(user_data)} if user_data else self._files(host, token)
        if trusted_key:
            files["trusted-keys/lab.pem"] = trusted_key.read_text()
        files |= {f"machine/{path}": text for path, text in (settings or {}).items()}
        files["machine/etc/hostname"] = field(user_data or {}, "corbel", "name", default=host.name) + "\n"
        files["machine/etc/systemd/network/10-static.network"] = network.networkd_configuration(host.address)
        host.disk.create(system or systems.system(FIRST_VERSION), files, data_size)
        host.power_on()
        return host

    def add_plain_machine(self) -> Host:
        """Switches on a machine with an ordinary Debian, on which Corbel is not installed."""
        host = Host(len(self.hosts) + 1, self.directory, self._groups)
        self.hosts[host.name] = host
        return self._start_debian(host, {}, "lab", DATA_SIZE)

    def add_hub_machine(self, files: dict[str, str]) -> Host:
        """Switches on a minimal Debian 13 with these files, and with the disk that the guides ask of a hub."""
        self._servers.append(Host(network.HUB_MACHINE, self.directory, self._groups))
        return self._start_debian(self._servers[-1], files, "hub", 3 * DATA_SIZE)

    def _start_debian(self, host: Host, files: dict[str, str], recipe: str, size: int) -> Host:
        own = {
            "etc/hostname": "debian\n",
            "etc/systemd/network/10-static.network": network.networkd_configuration(host.address),
        }
        host.disk = PlainDisk(host.directory)
        host.disk.install(own | files, recipe, size)
        host.power_on()
        return host

    def _files(self, host: Host, token: str | None) -> dict[str, str]:
        configuration = {
            "name": host.name,
            "address": host.address,
            "dataDirectory": "/var/lib/corbel",
            "logLevel": "info",
            "tokenFile": "/var/lib/corbel/token",
            "hub": {"url": self.hub.url, "caFile": "/var/lib/corbel/hub-ca.pem"},
            **self.agent_settings,
        }
        return {
            "agent.json": json.dumps(configuration),
            "token": token or self.hub.create_token(host.name),
            "hub-ca.pem": self.hub.ca.read_text(),
        }

    def wait_until(self, observe: Callable[[], "Observation"], seconds: float, show, **options) -> "Observation":
        """Like the function `wait_until`, but raises a LabError as soon as a host cannot boot."""

        def check_and_show(seen):
            # A provider adds hosts from another thread.
            for host in list(self.hosts.values()):
                host.check()
            show(seen)

        return wait_until(observe, seconds, check_and_show, **options)

    def registered_hosts(self) -> list[str]:
        return sorted(name(host) for host in self.hub.api.items(f"{CORBEL_API}/edgehosts"))

    def cluster(self) -> dict:
        """Returns the EdgeCluster at the hub."""
        return self.hub.api.get(f"{CORBEL_API}/edgeclusters/{CLUSTER}")

    def updates(self) -> list[dict]:
        """Returns the ClusterUpdates at the hub, oldest first."""
        updates = self.hub.api.items(f"{CORBEL_API}/clusterupdates")
        return sorted(updates, key=lambda update: update["metadata"]["creationTimestamp"])

    def connect(self):
        """Has the site issue a kubeconfig, as a user would."""
        kubeconfig = self.directory / "site.kubeconfig"
        kubeconfig.unlink(missing_ok=True)
        self.hub.corbel("cluster", "kubeconfig", CLUSTER, "--out", kubeconfig)
        self.site = API(kubeconfig)

    def nodes(self) -> list[dict]:
        return self.site.items("/api/v1/nodes")

    def change(self, version: str, **layers: dict) -> list[dict]:
        """Returns a new version of the cluster's profile, and the cluster with it, for `Hub.apply`.

        Each keyword is the name of a layer, with the fields to replace in it, such as `web={"values": "replicas: 2"}`.
        """
        spec = copy.deepcopy(self.cluster()["spec"])
        current = spec["profiles"][0]["version"]
        profile = self.hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{current}")["spec"]
        profile["version"] = spec["profiles"][0]["version"] = version
        profile["layers"] = [layer | layers.pop(layer["name"], {}) for layer in profile["layers"]]
        assert not layers, f"the profile has no layers {list(layers)}"
        return [resource("ClusterProfile", f"{PROFILE}-{version}", profile), resource("EdgeCluster", CLUSTER, spec)]

    def bare_profile(self, system: systems.System) -> dict:
        """Returns the lab's profile with this system and its version, and without add-ons."""
        spec = self.hub.api.items(f"{CORBEL_API}/clusterprofiles")[0]["spec"]
        spec["version"] = spec["layers"][0]["pack"]["version"] = system.version
        spec["layers"] = [layer for layer in spec["layers"] if layer["type"] != "addon"]
        return resource("ClusterProfile", f"{PROFILE}-{system.version}", spec)

    def system_change(self, system: systems.System) -> list[dict]:
        """Publishes a system, and returns the change that brings it to the cluster."""
        self.hub.publish(system)
        return self.change(system.version, os={"pack": {"name": "system", "version": system.version}})

    def kubernetes_change(self, kubernetes: systems.Kubernetes) -> list[dict]:
        """Publishes a version of Kubernetes, and returns the change that brings it to the cluster."""
        self.hub.publish(kubernetes)
        return self.change(kubernetes.version, k8s={"pack": {"name": "edge-k8s", "version": kubernetes.version}})

    def agent_change(self, version: str, image: str | None) -> list[dict]:
        """Returns the change to an agent image, or back to the agent of the OS image."""
        return self.change(version, os={"values": f"options:\n  agent:\n    uri: {image}\n" if image else ""})

    def publish_agent(self, program: Path, key: Path | None = None) -> str:
        """Makes an agent image of a program, and returns its name with its digest."""
        with tempfile.TemporaryDirectory(dir=self.directory) as scratch:
            return self.hub.corbel(
                "image",
                "agent",
                "--from",
                program,
                "--key",
                key or systems.signing_key(),
                "--out",
                f"{scratch}/agent.img",
            ).strip()

    def memory(self) -> int:
        """Returns the bytes of memory that all hosts use."""
        return cgroups.memory(self._groups)

    def save_logs(self, with_objects: bool = True):
        """Adds the hosts' journals, and the objects of hub and site, to the logs in the lab's directory."""
        for host in [*self.hosts.values(), *self._servers]:
            host.save_logs()
        if not with_objects:
            return
        kinds = "edgeclusters,clusterupdates,hostmachines"
        queries = {
            "explain.txt": lambda: self.hub.corbel("explain", CLUSTER, timeout=30),
            "hub.yaml": lambda: self.hub.api.kubectl("get", f"{kinds},edgehosts", "-o", "yaml", timeout=30),
        }
        if self.site:
            queries["site.yaml"] = lambda: self.site.kubectl("get", f"{kinds},nodes", "-A", "-o", "yaml", timeout=30)
            queries["pods.txt"] = lambda: self.site.kubectl("get", "pods,events", "-A", "-o", "wide", timeout=30)
        for file, query in queries.items():
            with suppress(LabError):
                (self.directory / file).write_text(query())


@contextmanager
def claim_directory(directory: Path):
    """Creates or empties the directory of a lab, and keeps other labs out of it while the block runs."""
    mark = directory / MARK
    if directory.exists() and not mark.exists() and (directory.is_file() or any(directory.iterdir())):
        raise LabError(f"{directory} exists, and the lab did not create it. Name a new or empty directory")
    directory.mkdir(parents=True, exist_ok=True)
    with open(mark, "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise LabError(f"another lab is running in {directory}. Stop it, or name another directory") from None
        for path in set(directory.iterdir()) - {mark}:
            shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()
        yield


def resource(kind: str, name: str, spec: dict) -> dict:
    return {"apiVersion": "corbel.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def pool(name: str, role: str, hosts: list[Host], **fields) -> dict:
    return {"name": name, "role": role, "hosts": [host.name for host in hosts], **fields}


def control_plane(hosts: list[Host], **fields) -> dict:
    """Returns a control-plane pool whose hosts run workloads too."""
    return pool("control-plane", "control-plane", hosts, **{"taints": [], **fields})


def edge_cluster(pools: list[dict], **fields) -> dict:
    return resource(
        "EdgeCluster",
        CLUSTER,
        {
            "profiles": [{"name": PROFILE, "version": FIRST_VERSION}],
            "network": {"podCIDR": "10.244.0.0/16", "controlPlaneEndpoint": {"host": network.VIRTUAL_IP}},
            "pools": pools,
            **fields,
        },
    )


def health(cluster: dict, ignored: Collection[str] = ()) -> str:
    """Returns the health of an EdgeCluster, such as "Green", with the first reason if there is one.

    Warnings about CPU and memory do not count: each host reports the usage of the whole machine. Nor do the
    `ignored` reasons, such as `ClockSkew`."""
    level = field(cluster, "status", "health", "level", default="unknown")
    reasons = field(cluster, "status", "health", "reasons", default=[])
    own = [reason for reason in reasons if not re.search("% of its (CPU|memory)", reason["message"])]
    own = [reason for reason in own if reason.get("reason") not in ignored]
    if own:
        return f"{level}: {own[0]['message']}"
    return "Green" if reasons else level


def first_wait(resource: dict) -> str:
    """Returns what an EdgeCluster or a ClusterUpdate waits for; its phase if nothing."""
    waits = field(resource, "status", "waits", default=[])
    return waits[0]["message"] if waits else field(resource, "status", "phase", default="no status yet")


#: Whether a condition holds, and what was seen.
Observation = tuple[bool, object]


def wait_until(
    observe: Callable[[], Observation], seconds: float, show=lambda seen: None, since_progress: bool = False
) -> Observation:
    """Calls `observe` until its condition holds or the time is up, and returns the last observation.

    A LabError counts as a condition that does not hold yet: servers restart in the lab. With `since_progress`, the
    time starts again with each observation that is new."""
    known = set()
    deadline = time.monotonic() + seconds
    while True:
        try:
            holds, seen = observe()
        except LabError as error:
            holds, seen = False, error
        show(seen)
        if since_progress and str(seen) not in known:
            known.add(str(seen))
            deadline = time.monotonic() + seconds
        if holds or time.monotonic() > deadline:
            return holds, seen
        time.sleep(1)
