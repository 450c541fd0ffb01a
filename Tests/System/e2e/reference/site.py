"""The steps that the scenarios of the reference site share."""

import time
from urllib.parse import quote

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import FIRST_VERSION

from .. import checks
from ..scenario import PROVISIONING, Scenario
from . import bundle, clients, profiles, volumes

DATA = "order 1"
PROMETHEUS = "/api/v1/namespaces/monitoring/services/kube-prometheus-stack-prometheus:9090/proxy"
# In place of what Portworx and the initiators of iSCSI and NVMe keep on a host.
MARKERS = [
    "/etc/pwx/.private.json",
    "/etc/iscsi/marker",
    "/etc/nvme/marker",
    "/etc/multipath/wwids",
    "/etc/systemd/system/portworx.service",
]


class Site:
    """Three control-plane hosts. Each keyword has values for the layer of that name, beyond overrides.yaml."""

    def __init__(self, test: Scenario, **values: dict):
        self.test = test
        self.hosts: list[Host] = []
        self._version = FIRST_VERSION
        self._values = values

    def cluster(self) -> dict:
        cluster = profiles.cluster(self._version, **self._values)
        [pool] = cluster["spec"]["pools"]
        return profiles.merged(cluster, {"spec": {"pools": [pool | {"hosts": checks.names(self.hosts)}]}})

    def provision(self):
        test, hub = self.test, self.test.lab.hub
        test.check("the hub has no packs", not hub.api.kubectl("get", "packs", "--output", "name").strip())
        file = test.lab.directory / bundle.FILE
        hub.corbel("bundle", "push", file, "--public-key", systems.signing_key().with_suffix(".pub"))
        test.say(f"the hub has the bundle, of {file.stat().st_size >> 20} MiB")
        file.unlink()
        self.hosts = test.start_hosts(3)
        hub.apply(self.cluster())
        test.expect_green(seconds=PROVISIONING)

    def store_data(self):
        volumes.start(self.test)
        volumes.write(self.test, DATA)
        self.test.check("the volume is attached", volumes.attached(self.test) == [self.hosts[0].name])
        for host in self.hosts:
            for marker in MARKERS:
                host.run("install", "-D", "--mode=644", "/dev/stdin", marker, input=f"# {host.name}\n")

    def propose(self, version: str | None = None, spec: dict | None = None, **values: dict) -> dict:
        """Returns the update to another version of the infra profile, or to further values.

        `spec` has fields of the EdgeCluster for this update only."""
        self._version = version or self._version
        self._values = profiles.merged(self._values, values)
        return self.test.propose([profiles.merged(self.cluster(), {"spec": spec or {}})])

    def update(self, version: str | None = None, **values: dict):
        """Rolls a change out while the clients call."""
        update = self.propose(version, **values)
        with clients.served(self.test):
            self.test.roll_out(update)
            self.expect_working()

    def upgrade_os(self, system: dict, slot: str):
        self.test.say(f"the site upgrades to the OS image {system['version']}")
        start = time.monotonic()
        self.update(system["version"])
        self.test.expect_system(self.hosts, systems.system(**system), slot)
        self.test.check_rebooted_in_turn(self.hosts, since=start)
        self.check_markers()

    def check_markers(self):
        lost = [
            f"{host.name}:{marker}"
            for host in self.hosts
            for marker in MARKERS
            if not host.path(marker).exists() or host.path(marker).read_text() != f"# {host.name}\n"
        ]
        self.test.check("each host still has the files of storage products in /etc", not lost, lost or "")

    def expect_working(self):
        test, api = self.test, self.test.lab.site

        def has_metrics():
            return len(api.items("/apis/metrics.k8s.io/v1beta1/nodes")) == len(self.hosts), ""

        def scrapes_nodes():
            query = quote('up{job="kubelet", metrics_path="/metrics"} == 1')
            series = field(api.get(f"{PROMETHEUS}/api/v1/query?query={query}"), "data", "result")
            nodes = sorted(item["metric"]["node"] for item in series)
            return nodes == sorted(checks.names(self.hosts)), nodes

        def responds():
            clients.resolve_name()
            clients.request_page()
            return "web-" in volumes.shell(test, f"wget -q -O - http://{clients.NAME}"), ""

        test.expect_green(checks.names(self.hosts), PROVISIONING)
        test.expect("metrics-server has the usage of each node", has_metrics)
        test.expect("the operator's Prometheus scrapes each kubelet", scrapes_nodes)
        volumes.expect_data(test, DATA)
        test.expect("the web application responds through the ingress, and by its name to a pod", responds)
