"""Runs netplan's generator and Corbel's agent on a document, and reduces their files to what they mean."""

import json
import os
import re
import subprocess
from collections import defaultdict
from pathlib import Path

from ..support.hub import program

# The values that systemd-networkd assumes (systemd.network(5), systemd.netdev(5)).
DEFAULTS = {
    "Link.RequiredForOnline": "yes",
    "Network.LinkLocalAddressing": "ipv6",
    "Network.IPv6AcceptRA": "yes",
    "DHCP.ClientIdentifier": "duid",
    "DHCP.UseMTU": "no",
    **{f"DHCP.{key}": "yes" for key in ["UseDNS", "UseRoutes", "UseNTP", "UseHostname", "SendHostname"]},
    "Bond.MinLinks": "0",
    "Bridge.Priority": "0",
    "Route.Scope": "global",
}

# The values of each setting, by `Section.Key`. A route is one value of `Route`.
Settings = dict[str, list[str]]


def isolated(script: str, *arguments: object):
    """Runs a script that can reach neither the machine's network nor its systemd and udev."""
    mounts = "for path in /run /var/lib /etc; do mount -n -t tmpfs none $path; done"
    command = ["unshare", "--map-root-user", "--mount", "--net", "sh", "-ec", f"{mounts}; {script}", "sh", *arguments]
    result = subprocess.run(command, text=True, capture_output=True, timeout=60)
    assert result.returncode == 0, result.stderr


def by_netplan(package: Path, network: dict, root: Path) -> dict[str, Settings]:
    """Runs the program behind `netplan generate`."""
    (root / "etc/netplan").mkdir(parents=True)
    (root / "etc/netplan/site.yaml").write_text(json.dumps({"network": network}))
    libraries = next(package.rglob("libnetplan.so*")).parent
    isolated('LD_LIBRARY_PATH="$1" "$2" --root-dir "$3"', libraries, package / "usr/libexec/netplan/generate", root)
    return devices(root / "run/systemd/network", "10-netplan-")


def by_corbel(network: dict, root: Path) -> dict[str, Settings]:
    root.mkdir()
    (root / "user-data.json").write_text(json.dumps({"corbel": {"site": {"network": network}}}))
    agent = os.environ.get("CORBEL_AGENT") or f"{program()}-agent"
    isolated('cp -r "$2" /var/lib/corbel; "$1" site; cp -r /run/systemd/network "$2"', agent, root)
    return devices(root / "network", "05-corbel-")


def devices(directory: Path, prefix: str) -> dict[str, Settings]:
    found = defaultdict(lambda: defaultdict(list))
    for path in sorted(directory.iterdir()):
        settings = found[path.stem.removeprefix(prefix)]
        for section, text in re.findall(r"^\[(\w+)\]\n((?:[^\[\n].*\n)*)", path.read_text(), re.MULTILINE):
            pairs = list(entries(section, text))
            if section == "Route":
                pairs = [("Route", route(dict(pairs)))]
            for key, value in pairs:
                # udev reads a .link file only for the name: the .network file repeats the rest.
                if path.suffix != ".link" or key == "Link.Name":
                    settings[key] += [value] if value not in settings[key] else []
    return {name: simplified(dict(settings)) for name, settings in found.items()}


def entries(section: str, text: str):
    for line in text.splitlines():
        key, _, values = f"{section}.{line}".replace("DHCPv4.", "DHCP.").partition("=")
        if key in ("NetDev.MTUBytes", "NetDev.MACAddress"):
            key = key.replace("NetDev", "Link")
        for word in values.split():
            value = {"true": "yes", "false": "no"}.get(word, word)
            if key.endswith("Sec") and not value.endswith("ms"):
                value = f"{int(value.removesuffix('s')) * 1000}ms"
            if DEFAULTS.get(key) != value:
                yield key, value


def route(settings: dict[str, str]) -> str:
    if settings.get("Route.Gateway") in ("0.0.0.0", "::"):
        del settings["Route.Gateway"]
        settings["Route.Scope"] = "link"
    return str(sorted(settings.items()))


def simplified(settings: Settings) -> Settings:
    if settings.get("Network.LinkLocalAddressing") in (["no"], ["ipv4"]):
        settings["Network.IPv6AcceptRA"] = ["no"]
    if settings.get("Match.Name") == settings.get("Link.Name"):
        settings.pop("Match.Name", None)
    if settings.get("Bond.Mode") == ["balance-rr"]:
        del settings["Bond.Mode"]
    settings.get("Network.VLAN", []).sort()
    # The order within a family decides the source address, and the first DNS server.
    for key in ["Network.Address", "Network.DNS"]:
        settings.get(key, []).sort(key=lambda address: ":" in address)
    return settings


def intended(device: dict, settings: Settings) -> Settings:
    """Returns netplan's settings for a device with the differences that docs/decisions/site-properties.md lists."""
    result = {key: value for key, value in settings.items() if key != "DHCP.CriticalConnection"}
    if "Network.DHCP" in settings:
        result |= {"Network.IgnoreCarrierLoss": ["yes"], "Network.KeepConfiguration": ["yes"]}
        if "dhcp-identifier" not in device:
            result["DHCP.ClientIdentifier"] = ["mac"]
    else:
        result["Network.ConfigureWithoutCarrier"] = ["yes"]
    if not any(device.get(key) for key in ["dhcp4", "dhcp6", "addresses", "accept-ra"]):
        result["Link.RequiredForOnline"] = ["no"]
        if "link-local" not in device:
            result |= {"Network.LinkLocalAddressing": ["no"], "Network.IPv6AcceptRA": ["no"]}
    if settings.get("NetDev.Kind") == ["bond"]:
        result.setdefault("Bond.MIIMonitorSec", ["100ms"])
    if "name" in device.get("match", {}):
        result["Match.Kind"] = ["!*"]
    return result
