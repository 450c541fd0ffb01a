"""Compares the ports on which a host listens with those that docs/reference/agent.md lists."""

import re

from corbel_dev.lab.shell import PROJECT

from .scenario import Scenario

COMMAND = ["ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp", "--processes"]


def documented() -> set[str]:
    """Returns the ports that other machines may reach, such as `tcp/22`."""
    page = (PROJECT / "docs/reference/agent.md").read_text()
    return {
        f"{'udp' if is_udp else 'tcp'}/{port}"
        for cell in re.findall(r"^\| (\d[^|]*) \| (?!127\.0\.0\.1 \|)", page, re.MULTILINE)
        for port, is_udp in re.findall(r"(\d+)(/udp)?", cell)
    }


def check(test: Scenario, host: str, listing: str):
    """`listing` is the output of `COMMAND` on the host."""
    found = {}
    for protocol, _, _, _, local, _, *process in map(str.split, listing.splitlines()):
        address, _, port = local.rpartition(":")
        if not address.startswith(("127.", "[::1]")):
            found[f"{protocol}/{port}"] = " ".join(process)
    others = {port: found[port] for port in found.keys() - documented()}
    test.check(f"{host} listens only on documented ports", bool(found) and not others, others or sorted(found))
