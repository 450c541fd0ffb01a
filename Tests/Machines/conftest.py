"""A hub on this machine, and qemu machines that know it."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from machine import Machine

sys.path.append(str(Path(__file__).parents[1] / "Conformance"))
import hub as serving  # noqa: E402  (it belongs to another suite)

HERE = Path(__file__).parent
ROOT = HERE.parents[1]
# The address at which qemu's guests reach the loopback interface of their host.
HOST_ADDRESS = "10.0.2.2"


class Site:
    """The hub, the commands of its administrator, and the initial disks of its hosts."""

    def __init__(self, directory: Path):
        self.directory = directory
        # `make vm-test` builds it: Debian with the agent, in version 1.0.0.
        self.image = Path(os.environ["SYSTEM_IMAGE"])
        self.hub = serving.Hub(serving.program(), directory, ["--tls-san", HOST_ADDRESS]).start()

    def corbel(self, *words, **options) -> str:
        environment = os.environ | {"CORBEL_KUBECONFIG": str(self.hub.kubeconfig)}
        return subprocess.run(
            [serving.program(), *words], check=True, stdout=subprocess.PIPE, text=True, env=environment, **options).stdout

    def get(self, kind: str, name: str):
        """Returns the object, or `None`."""
        found = [item for item in json.loads(self.corbel("get", kind, "-o", "json"))["items"] if item["metadata"]["name"] == name]
        return found[0] if found else None

    def machine(self, name: str, **firmware) -> Machine:
        return Machine(self.disk(name, {"name": name, "address": "10.0.2.15"}), **firmware)

    def disk(self, directory_name: str, identity: dict, *options: str) -> Path:
        """Creates the disk of the host with this name and address, or an installer, which has neither."""
        directory = self.directory / directory_name
        directory.mkdir()
        (directory / "token").write_text(self.corbel("token", "create"))
        (directory / "agent.json").write_text(json.dumps(identity | {
            "dataDirectory": "/var/lib/corbel",
            "hub": {
                "url": f"https://{HOST_ADDRESS}:{self.hub.port}", "caFile": "/var/lib/corbel/hub-ca.pem"},
            "tokenFile": "/var/lib/corbel/token",
        }))
        subprocess.run([
            ROOT / "packaging/make-host-disk", "disk", "--image", self.image, "--version", "1.0.0", "--configuration",
            "agent.json", "--ca-file", self.hub.ca, "--token", "token", "--slot-size", "512", "--size", "4096",
            *options,
        ], check=True, cwd=directory)
        return directory / "disk"

    def publish(self, image: Path) -> str:
        """Publishes an image where hosts download it, and returns its digest."""
        return self.corbel("image", "push", image, "corbel/system:2.0.0").strip().partition("@")[2]

    def order(self, cluster: str, host: str, digest: str):
        """Creates a cluster of one host, which is to run the system with that digest."""
        text = (HERE / "cluster.yaml").read_text()
        for name, value in {"CLUSTER": cluster, "HOST": host, "DIGEST": digest}.items():
            text = text.replace(name, value)
        self.corbel("apply", "--no-wait", "-f", "-", input=text)


@pytest.fixture(scope="session")
def site(tmp_path_factory):
    site = Site(tmp_path_factory.mktemp("site"))
    yield site
    site.hub.kill()


@pytest.fixture
def machine(site, request):
    """A new machine, named after its test."""
    name = request.node.name.removeprefix("test_").replace("_", "-")
    machine = site.machine(name, has_uefi=request.node.get_closest_marker("uefi") is not None)
    machine.power_on()
    yield machine
    machine.cut_power()
