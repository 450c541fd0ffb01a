"""A hub on this machine, the media that `corbel image` makes for it, and its hosts."""

import contextlib
import json
import os
import re
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass
from pathlib import Path

from corbel_dev.lab.cache import sha256
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import resource
from corbel_dev.lab.shell import CORBEL, run

from ..support.hub import Hub
from . import images
from .link import Link
from .machine import STEP_SECONDS, Machine, create_disk

# The address at which QEMU's guests reach the loopback interface of their host.
HUB_ADDRESS = "10.0.2.2"
# It never responds, and keeps hosts from using Debian's public servers.
DEAD_TIME_SERVER = "127.0.0.123"
DISK_SIZE = 4 << 30
MIB = 1 << 20


class Site:
    """Tests use it from several threads."""

    def __init__(self, directory: Path, machines: int):
        """`machines` is the number that may run at the same time."""
        self.directory = directory
        self.images = images.Images()
        self.hub = Hub(str(CORBEL), directory, ["--tls-san", HUB_ADDRESS]).start()
        # Lines for the end of the report.
        self.summary: list[str] = []
        self._room = threading.Semaphore(machines)
        self._results: dict[tuple, Future] = {}

    @property
    def slot_size(self) -> int:
        """The bytes of each slot, for the usual images."""
        return (self.images.file(images.SIGNED_FIRST).stat().st_size // MIB + 8) * MIB

    def corbel(self, *words, **options) -> str:
        return run(CORBEL, *words, env=os.environ | {"CORBEL_KUBECONFIG": str(self.hub.kubeconfig)}, **options)

    def once(self, function, *arguments):
        """Returns `function(self, *arguments)`, which runs only for the first caller. The others share its outcome."""
        own = Future()
        result = self._results.setdefault((function, *arguments), own)
        if result is own:
            settle(own, function, self, *arguments)
        return result.result()

    @contextlib.contextmanager
    def machine(self, name: str, is_second: bool = False) -> Iterator[Machine]:
        """Waits for room for a machine. An error is given the end of its console.

        A test's second machine does not wait, since its first may have taken the only room."""
        with contextlib.nullcontext() if is_second else self._room:
            machine = Machine(self.directory / name)
            try:
                yield machine
            except Exception as error:
                error.add_note(machine.diagnose())
                raise
            finally:
                machine.power_off()

    @contextlib.contextmanager
    def host(
        self,
        name: str,
        is_installed: bool = True,
        disk_size: int = DISK_SIZE,
        is_second: bool = False,
        user_data: dict | None = None,
    ) -> Iterator["Host"]:
        """Provides a machine that is off, with its site's user data in a CD drive. Its disk is a clone, or empty.

        `user_data` has further keys, and under `site` the site properties."""
        with self.machine(name, is_second) as machine, Link(self.hub.port) as link:
            base = self.disk() if is_installed else None
            machine.disks = [create_disk(machine.directory / "disk.qcow2", disk_size, base)]
            settings = {"url": f"https://{HUB_ADDRESS}:{link.port}", "token": self.corbel("token", "create").strip()}
            volume, document = machine.directory / "cidata.iso", dict(user_data or {})
            properties = {"ntpServers": [DEAD_TIME_SERVER], **document.pop("site", {})}
            document["corbel"] = {"hub": settings, "site": properties}
            self.corbel("image", "user-data", "-", "--out", volume, input=json.dumps(document))
            machine.cds = [volume]
            yield Host(self, machine, link, volume)

    def server_installer(self) -> Path:
        """Returns an installer with the initiators of a SAN, and with slots that Debian 13 fits into."""
        return self.once(Site._make_server_installer)

    def _make_server_installer(self) -> Path:
        size = self.images.file(images.DEBIAN_13).stat().st_size // MIB + 8
        document = {"corbel": {"hub": {"ca": self.hub.ca.read_text()}}, "install": {"system": {"size": size}}}
        self.corbel(
            "image",
            "iso",
            "--os-image",
            self.images.file(images.DEBIAN_12),
            "--user-data",
            "-",
            "--out",
            self.directory / "server.iso",
            input=json.dumps(document),
        )
        return self.directory / "server.iso"

    def installer(self) -> Path:
        return self.once(Site._make_medium, "iso", "installer.iso")

    def installer_with(self, title: str) -> Path:
        """Returns an installer that carries a bundle with one of the built systems."""
        pack = self.images.pack(self.system(title))
        kinds = {"os": "bundled", "k8s": "edge-k8s", "cni": "network"}
        values = {"os": pack["spec"]["values"], "k8s": "metricsServer: {enabled: false}", "cni": ""}
        packs = [
            resource("Pack", name, {"name": name, "version": "1.33.6", "layer": kind, "values": values[kind]})
            for kind, name in kinds.items()
        ]
        layers = [
            {"name": kind, "type": kind, "pack": {"name": name, "version": "1.33.6"}} for kind, name in kinds.items()
        ]
        profile = resource("ClusterProfile", "bundled", {"type": "infra", "version": "1.0.0", "layers": layers})
        self.corbel("apply", "-f", "-", input=documents([*packs, profile]))
        key, bundle = self.directory / "bundle.key", self.directory / "bundle.tar"
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", key)
        self.corbel("bundle", "create", bundle, "--profile", "bundled", "--key", key)
        return self._make_medium("iso", "bundled.iso", "--bundle", bundle)

    def disk(self) -> Path:
        """Returns the disk that hosts are cloned from."""
        return self.once(Site._make_medium, "disk", "host.qcow2", "--format", "qcow2", "--size", DISK_SIZE >> 30)

    def signed_installer(self) -> Path:
        return self._make_medium("iso", "signed.iso", is_signed=True)

    def signed_disk(self) -> Path:
        return self._make_medium("disk", "signed.raw", "--size", DISK_SIZE >> 30, is_signed=True)

    def system(self, title: str) -> str:
        """Publishes one of the built images, and returns its title."""
        self.once(Site._publish_built, title)
        return title

    def publish(self, file: Path) -> str:
        """Publishes any file as a system that is named after it, and returns its title."""
        title = f"{file.stem}:1.0.0"
        self.corbel("image", "push", file, f"corbel/{title}")
        pack = self.images.pack(images.FIRST)
        pack["metadata"]["name"] = title.replace(":", "-")
        values = {"options": {"system": {"uri": f"corbel/{title}@sha256:{sha256(file)}"}}}
        pack["spec"] |= {"name": file.stem, "version": "1.0.0", "values": json.dumps(values)}
        self.corbel("apply", "-f", "-", input=json.dumps(pack))
        return title

    def _publish_built(self, title: str):
        self.corbel("image", "push", self.images.file(title))
        self.corbel("apply", "-f", self.images.file(title).with_suffix(".yaml"))
        # Tests break a sound image on their own hosts. The hub would quarantine it for all after the second rollback.
        spec = {
            "image": f"corbel/{title}@sha256:{sha256(self.images.file(title))}",
            "released": True,
            "reason": "the tests cause its faults",
        }
        self.corbel("apply", "-f", "-", input=json.dumps(resource("ImageQuarantine", title.replace(":", "-"), spec)))

    def _make_medium(self, command: str, name: str, *options, is_signed: bool = False) -> Path:
        """Its user data lacks the hub's URL and a token, so a host registers only if it merges its site's over it."""
        user_data = {
            "corbel": {"hub": {"ca": self.hub.ca.read_text()}},
            "install": {"system": {"size": self.slot_size // MIB}},
        }
        system = images.INSTALLER
        if is_signed:
            system, options = images.SIGNED_FIRST, [*options, "--secure-boot-keys", self.images.secure_boot_keys]
            user_data["install"]["encrypted_partitions"] = ["CORBEL_DATA"]
        self.corbel(
            "image",
            command,
            "--os-image",
            self.images.file(system),
            "--user-data",
            "-",
            "--out",
            self.directory / name,
            *options,
            input=json.dumps(user_data),
        )
        return self.directory / name


@dataclass
class Host:
    """A machine, as its administrator and the hub see it."""

    site: Site
    machine: Machine
    link: Link
    user_data: Path

    @property
    def name(self) -> str:
        return f"host-{self.machine.serial_number}"

    def start(self):
        """Switches the machine on, and returns when the host has registered."""
        self.machine.power_on()
        self.wait_until_registered()

    def wait_until_registered(self):
        self.machine.wait_for_text("registered with the hub")

    def get(self) -> dict:
        return json.loads(self.site.corbel("get", "edgehosts", self.name, "-o", "json"))

    def set_system(self, title: str, validate_timeout: str = "10m"):
        self.site.corbel("host", "set-image", self.name, title, "--validate-timeout", validate_timeout, "--no-wait")

    def expect(self, status: str, pattern: str = ""):
        """Waits until the condition UpToDate has this status, and `REASON: MESSAGE` matches. Fails as soon as the
        task has ended otherwise."""
        seen = ""

        def look():
            nonlocal seen
            host = self.get()
            for condition in host["status"].get("conditions", []):
                is_current = condition.get("observedGeneration") == host["metadata"]["generation"]
                if condition["type"] == "UpToDate" and is_current:
                    seen = f"{condition['reason']}: {condition.get('message', '')}"
                    matches = condition["status"] == status and re.search(pattern, seen)
                    assert matches or condition["status"] == "Unknown", f"UpToDate is {condition['status']}"
                    return matches

        try:
            self.machine.wait(f"UpToDate is {status}", look, seconds=3 * STEP_SECONDS, every=5)
        except AssertionError as error:
            error.add_note(f"Expected {status} and {pattern!r}. The condition last said {seen!r}.")
            raise

    def assert_committed(self, slot: str, title: str):
        """Checks that the host runs this image from its committed slot, and that the slot is intact."""
        image = self.site.images.file(title)
        digest = sha256(image)
        slots = self.get()["status"]["slots"]
        assert (slots["booted"], slots["committed"], slots[slot.lower()]["digest"]) == (slot, slot, f"sha256:{digest}")
        read = f"dd if=/dev/disk/by-partlabel/CORBEL_{slot} bs=1M iflag=direct,count_bytes status=none"
        assert self.machine.run(f"{read} count={image.stat().st_size} | sha256sum").split()[0] == digest

    def accept_unsigned_images(self):
        self.machine.run("rm /var/lib/corbel/trusted-keys/*.pem && sync")

    def break_slot_b(self, commands: str):
        """Has the system in slot B run these commands early in each boot."""
        self.machine.run(f"echo '{commands}' > /var/lib/corbel/fault && sync")


def settle(future: Future, function, *arguments, **keywords):
    """Calls the function, and stores its result or its error."""
    try:
        future.set_result(function(*arguments, **keywords))
    except BaseException as error:
        future.set_exception(error)
