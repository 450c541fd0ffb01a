"""Three hosts become a cluster in which Services, DNS, `kubectl logs` and `kubectl exec` work."""

import json

from corbel_dev.lab import distribution
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.traffic import PROMETHEUS_PORT, fetch

from .. import checks
from ..scenario import Scenario


def run(test: Scenario):
    hosts = test.provision()
    early = [host for host in hosts if "imported the images of Kubernetes before the join" in host.journal()]
    test.check("the last host has imported its images before its turn", hosts[-1] in early, early)
    checks.expect_spread(test)
    check_cluster(test, hosts)


def check_cluster(test: Scenario, hosts, version: str | None = None):
    """Checks what users of a cluster rely on."""
    site, version = test.lab.site, version or distribution.version()
    versions = {field(node, "status", "nodeInfo", "kubeletVersion").partition("+")[0] for node in test.lab.nodes()}
    test.check(f"the nodes run Kubernetes {version}", versions == {f"v{version}"}, versions)
    # With cgroup v2, such a process keeps kubelet from starting. A machine with v1 would not notice it otherwise.
    test.check("the hosts' control groups have no process of the lab", not any(map(Host.has_foreign_process, hosts)))
    plane = field(test.lab.cluster(), "status", "owner")
    test.check("the site owns the cluster's objects", plane == "Site", plane)
    for host in hosts:
        test.expect(f"the web application responds through {host.name}", lambda: ("web-" in fetch(host.address), ""))

    pod = name(site.items("/api/v1/namespaces/web/pods?fieldSelector=status.phase%3DRunning")[0])
    request = ["exec", "-n", "web", pod, "--", "wget", "-qO-", "web.web.svc.cluster.local"]
    test.expect(
        "in `kubectl exec`, a pod reaches the Service by its DNS name",
        lambda: ("web-" in site.kubectl(*request, timeout=20), ""),
    )
    logs = ["logs", "-n", "web", "--selector", "app.kubernetes.io/name=web", "--tail", "-1"]
    test.expect("`kubectl logs` shows the request", lambda: ("Wget" in site.kubectl(*logs), ""))

    def scrapes():
        results = json.loads(fetch(hosts[0].address, PROMETHEUS_PORT, "/api/v1/query?query=up"))["data"]["result"]
        up = [result for result in results if result["value"][1] == "1"]
        return bool(up), f"{len(up)} of {len(results)} targets are up"

    test.expect("Prometheus scrapes the cluster", scrapes)
    test.say(f"the hosts use {test.lab.memory() / 1e9:.1f} GB of memory")
