"""Hosts get a bridge and their addresses from a netplan document, and become a cluster with IPv4 and IPv6."""

import json

from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import edge_cluster, resource
from corbel_dev.lab.network import VIRTUAL_IP

from .. import checks
from ..scenario import PROVISIONING, Scenario

IS_SMALL = True
NETWORK = {
    "podCIDR": "10.244.0.0/16,fd00:10::/56",
    "serviceCIDR": "10.96.0.0/16,fd00:20::/112",
    "controlPlaneEndpoint": {"host": VIRTUAL_IP},
}


def run(test: Scenario):
    hosts = control, worker = test.start_hosts(2)
    wanted = {}
    for number, host in enumerate(hosts, start=1):
        # The host moves to its second IPv4 address. The lower IPv6 address would be the default.
        wanted[host.name] = [f"192.0.2.{100 + number}", f"2001:db8:2::{number}"]
        addresses = [
            f"{host.address}/24",
            f"{wanted[host.name][0]}/24",
            f"2001:db8:1::{number}/64",
            f"{wanted[host.name][1]}/64",
        ]
        network = {"ethernets": {"eth0": {}}, "bridges": {"br0": {"interfaces": ["eth0"], "addresses": addresses}}}
        site = {"network": network, "nodeAddresses": [wanted[host.name][0], "2001:db8:2::/64"]}
        test.lab.hub.apply(resource("EdgeHost", host.name, {"approved": True, "site": site}))
    for host in hosts:

        def has_moved():
            address = field(checks.edge_host(test, host), "status", "address")
            return address == wanted[host.name][0], address

        test.expect(f"{host.name} takes the address that nodeAddresses chooses", has_moved)

    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker]), network=NETWORK))
    test.expect_green(seconds=PROVISIONING)
    found = {
        name(node): [entry["address"] for entry in node["status"]["addresses"] if entry["type"] == "InternalIP"]
        for node in test.lab.nodes()
    }
    test.check("each node has both of its chosen addresses", found == wanted, found)

    site = test.lab.site
    patch = json.dumps({"spec": {"ipFamilyPolicy": "RequireDualStack"}})
    service = json.loads(site.kubectl("patch", "-n", "monitoring", "service", "prometheus", "-p", patch, "-o", "json"))
    [pod] = site.items("/api/v1/namespaces/monitoring/pods?fieldSelector=status.phase%3DRunning")
    # Prometheus listens on both families. The site has no router for either.
    for target in [pod["status"]["podIPs"][1]["ip"], service["spec"]["clusterIPs"][1]]:
        for host in hosts:
            request = ["curl", "--silent", "--show-error", "--max-time", "5", f"http://[{target}]:9090/-/ready"]
            test.expect(f"{host.name} reaches Prometheus at {target}", lambda: ("Ready" in host.run(*request), ""))
