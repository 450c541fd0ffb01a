"""A cluster in an overlay keeps working when all of its hosts get other addresses."""

import json

from corbel_dev.lab import network, shell
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import control_plane, edge_cluster
from corbel_dev.lab.traffic import fetch

from .. import checks, processes
from ..scenario import PROVISIONING, Scenario

IS_SMALL = True
NETWORK = {"podCIDR": "10.244.0.0/16", "overlay": {}, "controlPlaneEndpoint": {"host": "100.64.192.1"}}
ADDRESSES = ["100.64.192.2", "100.64.192.3"]


def run(test: Scenario):
    hosts = control, worker = test.start_hosts(2)
    test.lab.hub.apply(edge_cluster(checks.pools(control, [worker]), network=NETWORK))
    expect_addresses(test, "the hosts take addresses of the overlay", hosts, ADDRESSES)
    enter_overlay(control)
    test.expect_green(seconds=PROVISIONING)
    before = processes.Snapshot([control])

    test.say("one host gets another address while it runs, the other after a power cut")
    renumber(control, "192.0.2.101")
    control.run("networkctl", "reload")
    test.expect("host-1 has lost its address", lambda: (" 192.0.2.11/" not in control.run("ip", "address"), ""))
    renumber(worker, "192.0.2.102")
    worker.cut_power()
    worker.power_on()
    checks.expect_rejoined(test, hosts)
    test.expect_green()
    found = sorted(
        entry["address"]
        for node in test.lab.nodes()
        for entry in node["status"]["addresses"]
        if entry["type"] == "InternalIP"
    )
    test.check("the nodes have kept their addresses", found == ADDRESSES, found)
    for address in ADDRESSES:
        test.expect(f"the web application responds through {address}", lambda: ("web-" in fetch(address), ""))
    checks.check_untouched(test, control.name, before)

    test.lab.hub.apply(edge_cluster([control_plane([control])], network=NETWORK))
    expect_addresses(test, "a host that leaves takes its own address again", [worker], [worker.address])


def expect_addresses(test: Scenario, what: str, hosts: list[Host], wanted: list[str]):
    def reported():
        found = sorted(checks.edge_host(test, host).get("status", {}).get("address", "") for host in hosts)
        return found == wanted, found

    test.expect(what, reported, PROVISIONING)


def enter_overlay(host: Host):
    """Lets the lab itself reach the API's virtual IP."""
    vxlan = json.loads(host.run("ip", "-json", "-details", "link", "show", "corbel0"))[0]["linkinfo"]["info_data"]
    shell.run(
        "ip",
        "link",
        "add",
        "overlay",
        "up",
        "type",
        "vxlan",
        "id",
        vxlan["id"],
        "group",
        vxlan["group"],
        "dstport",
        vxlan["port"],
        "dev",
        network.BRIDGE,
    )
    shell.run("ip", "address", "add", "100.64.192.254/24", "dev", "overlay")


def renumber(host: Host, address: str):
    """Changes the address behind the agent's back, as a DHCP server would."""
    host.address = address
    for root in ["", "/var/lib/corbel/machine"]:
        host.path(f"{root}/etc/systemd/network/10-static.network").write_text(network.networkd_configuration(address))
    host.run("sync")
