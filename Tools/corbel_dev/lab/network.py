"""The site's network: a bridge in the lab's own network namespace, without a route to anywhere else."""

import json
import socket
import threading
from collections.abc import Callable

from .shell import run

BRIDGE = "site"
# The bridge's own address. It is also the source of the tests' requests. The site has no router and no name server.
HUB_ADDRESS = "192.0.2.1"
VIRTUAL_IP = "192.0.2.10"
# The number of the machine that runs the hub, in scenarios where that is not the lab itself.
HUB_MACHINE = 90
HUB_PORT = 7443
API_PORT = 6443


def create_bridge():
    run("ip", "link", "set", "lo", "up")
    # Otherwise the bridge takes the MAC address of one of its ports, and changes it when that host reboots.
    run("ip", "link", "add", BRIDGE, "address", mac_address(0), "type", "bridge")
    run("ip", "address", "add", f"{HUB_ADDRESS}/24", "dev", BRIDGE)
    run("ip", "link", "set", BRIDGE, "up")


def bytes_from_hub() -> int:
    """Returns how much the hub and the tests have sent to hosts. Traffic between hosts does not count."""
    return json.loads(run("ip", "-json", "-statistics", "link", "show", BRIDGE))[0]["stats64"]["tx"]["bytes"]


def host_address(number: int) -> str:
    return f"192.0.2.{10 + number}"


def mac_address(number: int) -> str:
    """Returns an address from the range for documentation (RFC 7042)."""
    return f"00:00:5e:00:53:{number:02x}"


def networkd_configuration(address: str) -> str:
    return f"""\
[Match]
Name=eth0
[Network]
Address={address}/24
# Each boot would wait ten seconds for an IPv6 router.
LinkLocalAddressing=no
IPv6AcceptRA=no
"""


def plug_in(name: str, number: int):
    """Creates the network namespace `name`, with an `eth0` that is connected to the bridge."""
    run("ip", "netns", "add", name)
    run(
        "ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "address", mac_address(number), "netns", name
    )
    run("ip", "link", "set", name, "master", BRIDGE, "up")


def pull_cable(name: str):
    run("ip", "link", "set", name, "down")


def set_uplink(address: str, is_up: bool):
    """Restores or cuts the connection between the hub and a host. The tests still reach the host, like its users."""
    for chain, end, port in [("INPUT", "--source", "--dport"), ("OUTPUT", "--destination", "--sport")]:
        run(
            "iptables",
            "--wait",
            "--delete" if is_up else "--append",
            chain,
            end,
            address,
            "--protocol",
            "tcp",
            port,
            HUB_PORT,
            "--jump",
            "DROP",
        )


def set_partitioned(name: str, is_partitioned: bool):
    """Separates a host from all others, as a failed switch behind its own would. Its interface stays up."""
    run("ip", "link", "set", name, *(["nomaster"] if is_partitioned else ["master", BRIDGE]))


def degrade_uplink(address: str, megabits: int, loss: float):
    """Limits the rate from the hub to one host, and drops a part of the packets in both directions."""
    run("tc", "qdisc", "add", "dev", BRIDGE, "root", "handle", "1:", "htb")
    run("tc", "class", "add", "dev", BRIDGE, "parent", "1:", "classid", "1:1", "htb", "rate", f"{megabits}mbit")
    run("tc", "filter", "add", "dev", BRIDGE, "parent", "1:", "u32", "match", "ip", "dst", address, "flowid", "1:1")
    for chain, end in [("INPUT", "--source"), ("OUTPUT", "--destination")]:
        run(
            "iptables",
            "--append",
            chain,
            end,
            address,
            "--match",
            "statistic",
            "--mode",
            "random",
            "--probability",
            loss,
            "--jump",
            "DROP",
        )


def unplug(name: str):
    """Deletes the namespace, so that no address or rule survives the boot."""
    run("ip", "link", "delete", name)
    run("ip", "netns", "delete", name)


class PortForward:
    """A port on this machine's loopback interface whose connections are relayed into the lab.

    Create it before entering the lab's network namespace: a socket stays in the namespace in which it was opened."""

    def __init__(self, preferred_port: int):
        try:
            self._listener = socket.create_server(("127.0.0.1", preferred_port))
        except OSError:
            self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]

    def start(self, targets: Callable[[], list[tuple[str, int]]]):
        """Relays each connection to the first of `targets()` that accepts it."""
        threading.Thread(target=self._accept, args=[targets], daemon=True).start()

    def _accept(self, targets):
        while True:
            client, _ = self._listener.accept()
            threading.Thread(target=_relay, args=[client, targets()], daemon=True).start()


def _relay(client: socket.socket, targets: list[tuple[str, int]]):
    with client:
        for target in targets:
            try:
                server = socket.create_connection(target, timeout=2)
            except OSError:
                continue
            with server:
                server.settimeout(None)
                responses = threading.Thread(target=_copy, args=[server, client], daemon=True)
                responses.start()
                _copy(client, server)
                responses.join()
            return


def _copy(source: socket.socket, target: socket.socket):
    try:
        try:
            while data := source.recv(65536):
                target.sendall(data)
        finally:
            target.shutdown(socket.SHUT_WR)
    except OSError:
        # One side has gone, which ends the connection.
        pass
