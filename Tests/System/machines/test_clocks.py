"""Two hosts with wrong hardware clocks, and no time server.

They run no Kubernetes. The test gives them the two files by which an agent knows that it is in a control plane."""

import json
import math
import socket
import time

from .testbed import DEAD_TIME_SERVER, Host

HOUR, DAY = 3600, 86400
DEAD_BATTERY = "2001-01-01T00:00:00"
# With the lower address, the first host leads in chrony's orphan mode.
FIRST, SECOND = "192.0.2.1", "192.0.2.2"
CONFIGURATION = "/run/chrony-dhcp/corbel.conf"


def test_wrong_clocks_are_corrected(site):
    with site.host("clock-a") as first, site.host("clock-b", is_second=True) as second:
        first.machine.cable = free_ports()
        second.machine.cable = first.machine.cable[::-1]
        register_with_wrong_clocks(first, second)
        agree_without_hub(first, second)
        reboot_leader_hours_ahead(first, second)
        site.summary.append(f"clocks: the hosts differ by {abs(offset_from(second, FIRST)) * 1000:.1f} ms")
        lose_all_clocks(first, second)


def register_with_wrong_clocks(first: Host, second: Host):
    boot(first, DEAD_BATTERY)
    # The hub's CA has expired by then. systemd would itself reset a clock that is 15 years ahead.
    boot(second, from_now(11 * 365 * DAY))
    for host in first, second:
        host.wait_until_registered()
        host.machine.wait("chronyd has the site's time server", lambda: DEAD_TIME_SERVER in sources(host), every=5)
        assert is_right(host) and is_right(host, "cat /sys/class/rtc/rtc0/since_epoch")
        assert ":123 " not in host.machine.run("ss --udp --listening --numeric")


def agree_without_hub(first: Host, second: Host):
    join_control_plane(first, FIRST, SECOND)
    join_control_plane(second, SECOND, FIRST, clock="-3 hours")
    wait_until_following(second, FIRST)
    for host in first, second:
        wait_for_stratum(host, 11)
        assert is_right(host)
    first.machine.wait(
        "chronyd refuses a stranger",
        lambda: "denied" in first.machine.run("chronyc accheck 192.0.2.3 || true"),
        every=5,
    )


def reboot_leader_hours_ahead(first: Host, second: Host):
    def steps() -> int:
        return second.machine.run("journalctl --boot --unit corbel-chronyd").count("was stepped")

    before = steps()
    boot(first, from_now(5 * HOUR))
    wait_for_stratum(first, 11)
    wait_until_following(second, FIRST)
    assert is_right(first) and is_right(second)
    assert steps() == before > 0


def lose_all_clocks(first: Host, second: Host):
    """The site has been off for a day. Then the hub becomes reachable, but only for the host that does not lead."""
    record = json.dumps({"time": from_now(-DAY) + "Z", "confidence": "established"})
    for host in first, second:
        host.machine.run(f"systemctl stop corbel-agent && echo '{record}' > /var/lib/corbel/clock.json && sync")
    for host in first, second:
        boot(host, DEAD_BATTERY)
    wait_until_following(second, FIRST)
    for host in first, second:
        wait_for_stratum(host, 15)
        assert abs(int(host.machine.run("date +%s")) - (time.time() - DAY)) < HOUR
    # The hub knows no cluster, so the agent would delete this file.
    second.machine.run("chattr +i /var/lib/corbel/site.json")
    second.link.byte_limit = math.inf
    for host in second, first:
        host.machine.wait("the clock is right", lambda: is_right(host), every=5)


def join_control_plane(host: Host, address: str, other: str, clock: str = "now"):
    host.link.byte_limit = 0
    network = f"[Match]\\nMACAddress={host.machine.cable_mac}\\n[Network]\\nAddress={address}/24\\n"
    site = json.dumps({"endpoints": [f"{other}:6443"], "caBundle": "none"})
    host.machine.run(
        " && ".join(
            [
                "systemctl stop corbel-agent",
                f"date --set='{clock}'",
                f"printf '{network}' > /etc/systemd/network/10-cable.network",
                "networkctl reload",
                f"echo '{site}' > /var/lib/corbel/site.json",
                "touch /etc/kubernetes/admin.conf",
                "sync",
                "systemctl start corbel-agent",
            ]
        )
    )


def boot(host: Host, clock: str):
    machine = host.machine
    machine.power_off()
    machine.clock, before = clock, machine.slots()
    machine.power_on()
    machine.wait("the machine boots", lambda: machine.slots() != before)


def wait_for_stratum(host: Host, stratum: int):
    def is_served() -> bool:
        return f"stratum {stratum} " in host.machine.run(f"chronyc tracking && cat {CONFIGURATION} || true")

    host.machine.wait(f"the host's own clock has stratum {stratum}", is_served, every=5)


def wait_until_following(host: Host, source: str):
    host.machine.wait(f"the clock follows {source}", lambda: abs(offset_from(host, source)) < 0.1, every=5)


def sources(host: Host) -> str:
    return host.machine.run("chronyc -c sources || true")


def offset_from(host: Host, source: str) -> float:
    """Returns the seconds that chronyd has last measured, or infinity unless it follows this source."""
    lines = sources(host).splitlines()
    return next((float(line.split(",")[8]) for line in lines if line.startswith(f"^,*,{source},")), math.inf)


def is_right(host: Host, command: str = "date +%s") -> bool:
    return abs(int(host.machine.run(command)) - time.time()) < 20


def from_now(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + seconds))


def free_ports() -> tuple[int, int]:
    with socket.socket(type=socket.SOCK_DGRAM) as one, socket.socket(type=socket.SOCK_DGRAM) as other:
        for end in one, other:
            end.bind(("127.0.0.1", 0))
        return one.getsockname()[1], other.getsockname()[1]
