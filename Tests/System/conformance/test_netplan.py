"""A host's network means what it means to netplan, or is refused as a feature that Corbel does not support."""

import json
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from corbel_dev.lab import programs
from corbel_dev.lab.cache import CACHE, cached

from ..support.hub import PROJECT, program
from . import netplan

DOCUMENTS = yaml.safe_load(Path(__file__).with_name("netplan.yaml").read_text())
KINDS = ["ethernets", "bonds", "vlans", "bridges"]
UNSUPPORTED = re.compile(r"does not support this feature of netplan|renderer: Unsupported value")


def unpacked(suite: str, *packages: str) -> Path:
    """An installed netplan would configure the machine's own network."""
    return cached(
        CACHE / f"programs/netplan-{suite}",
        lambda root: programs.unpack_debian(suite, list(packages), root, dependencies=False),
    )


def refusal(network: dict, directory: Path) -> str:
    text = json.dumps({"corbel": {"site": {"network": network}}})
    command = [program(), "image", "user-data", "-", "--out", directory / "cidata.iso"]
    result = subprocess.run(command, input=f"#cloud-config\n{text}", text=True, capture_output=True, timeout=60)
    return " ".join(result.stderr.split()) if result.returncode else ""


def differences(network: dict, directory: Path) -> list[str]:
    # Debian 12's generator runs on Debian 13 too.
    theirs = netplan.by_netplan(unpacked("bookworm", "netplan.io", "libnetplan0"), network, directory / "netplan")
    ours = netplan.by_corbel(network, directory / "corbel")
    assert ours.keys() == theirs.keys()
    found = []
    for name, device in (entry for kind in KINDS for entry in network.get(kind, {}).items()):
        wanted = netplan.intended(device, theirs[name])
        for key in sorted(wanted.keys() | ours[name].keys()):
            if wanted.get(key) != ours[name].get(key):
                found.append(f"{name}: {key} is {ours[name].get(key)}, not {wanted.get(key)}")
    return found


@pytest.mark.parametrize("name", DOCUMENTS)
def test_document(name, tmp_path):
    problems = refusal(DOCUMENTS[name], tmp_path) or "\n".join(differences(DOCUMENTS[name], tmp_path))
    assert not problems, problems


def test_examples(tmp_path_factory):
    examples = sorted(unpacked("trixie", "netplan-generator").rglob("examples/*.yaml"))
    problems = []
    compared = 0
    for path in examples:
        network = yaml.safe_load(path.read_text())["network"]
        directory = tmp_path_factory.mktemp(path.stem)
        reason = refusal(network, directory)
        if not reason:
            compared += 1
            problems += [f"{path.name}: {line}" for line in differences(network, directory)]
        elif "unknown" in reason or not UNSUPPORTED.search(reason):
            problems.append(f"{path.name}: {reason}")
    assert not problems, "\n".join(problems)
    assert compared >= 13, f"only {compared} of {len(examples)} examples are accepted"


def test_documents_have_every_key():
    def keys(value, path=""):
        for key, member in value.items() if isinstance(value, dict) else []:
            yield path + key
            for element in member if isinstance(member, list) else [member]:
                yield from keys(element, f"{path}{key}.")

    devices = [device for network in DOCUMENTS.values() for kind in KINDS for device in network.get(kind, {}).values()]
    schema = (PROJECT / "Tests/Architecture/schema.tsv").read_text()
    accepted = {key.replace(".*", "") for key in re.findall(r" \.spec\.site\.network\.\w+\.\*\.(\S+)", schema)}
    # netplan lacks this key.
    assert accepted - {key for device in devices for key in keys(device)} == {"match.path"}


@pytest.mark.parametrize("verb", [["create"], ["create", "--validate=false"], ["apply", "--server-side"]], ids=" ".join)
def test_hub_names_an_unsupported_feature(new_kubectl, verb):
    network = {"ethernets": {"eth0": {"auth": {"password": "hunter2"}}}}
    host = {"apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": {"name": "till"}}
    message = new_kubectl.fails(*verb, "-f", "-", stdin=json.dumps(host | {"spec": {"site": {"network": network}}}))
    assert UNSUPPORTED.search(message) and "hunter2" not in message, message
