"""The ISO of packaging/appliance/build, from local inputs. Its system has no containerd, so no Kubernetes starts."""

import json
import os
import re
import shutil
import socket
import ssl
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from corbel_dev.lab import containers, distribution, programs, roots, systems
from corbel_dev.lab.cache import CACHE, cached, fingerprint
from corbel_dev.lab.lab import PACKS, resource
from corbel_dev.lab.shell import CORBEL, PROJECT, run

from . import images
from .histories import INSTALLER_OUTCOME
from .machine import STEP_SECONDS, Machine, create_disk

APPLIANCE = PROJECT / "packaging/appliance"
# The console and the disk of the last run.
DIRECTORY = PROJECT / ".build/appliance"
VERSION, PASSWORD, OVERVIEW = "2.0.0", "only-for-this-test", "/host/cluster"


def test_appliance():
    shutil.rmtree(DIRECTORY, ignore_errors=True)
    machine = Machine(DIRECTORY)
    machine.cds = [installer()]
    machine.disks = [create_disk(DIRECTORY / "disk.qcow2", 8 << 30)]
    ui = LocalUI(machine)
    machine.power_on()
    try:
        assert machine.wait_for_text(INSTALLER_OUTCOME) == "CORBEL IS NOW INSTALLED"
        ui.expect("Sign in to this host")
        # Earlier attempts would lock the user out.
        machine.wait("the user exists", lambda: "$6$" in machine.run("getent shadow ada || true"), every=5)
        assert "Signed in as ada" in ui.request("/host/sign-in", {"user": "ada", "password": PASSWORD})
        ui.expect("Start the hub")
        ui.request(OVERVIEW, {})
        ui.expect("State Running")
        ui.expect("Import Done", "The definition of appliance is ready")
        ui.request(f"{OVERVIEW}/create", {"pools.control-plane": "host-1", "endpoint": "10.0.2.100"})
        ui.expect(f"Profiles appliance {VERSION}")
    except Exception as error:
        error.add_note(f"The last response: {ui.text}\n{machine.diagnose()}")
        raise
    finally:
        machine.power_off()


class LocalUI:
    def __init__(self, machine: Machine):
        with socket.create_server(("127.0.0.1", 0)) as free:
            machine.ports[5080] = free.getsockname()[1]
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        self._machine, self.text = machine, ""
        self._opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=tls),
            urllib.request.HTTPCookieProcessor(),
        )

    def request(self, path: str, form: dict | None = None, seconds: float = STEP_SECONDS) -> str:
        """Gets a page or posts a form, and returns the text of the resulting page."""
        body = None if form is None else urllib.parse.urlencode(form).encode()
        try:
            response = self._opener.open(f"https://127.0.0.1:{self._machine.ports[5080]}{path}", body, seconds)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            self.text = " ".join(re.sub("<[^>]*>", " ", response.read().decode()).split())
        assert response.status == 200
        return self.text

    def expect(self, *texts: str):
        def shows():
            try:
                seen = self.request(OVERVIEW, seconds=30)
            except OSError:
                return False
            assert "Import Failed" not in seen
            return all(text in seen for text in texts)

        self._machine.wait(f"the local UI says {texts}", shows, every=5)


def installer() -> Path:
    """Returns the ISO, and builds it if any of its inputs has changed."""
    root = roots.root("machines")
    key = fingerprint(Path(__file__), Path(images.__file__), images.FILES, APPLIANCE, CORBEL, images.AGENT, root.name)
    return cached(CACHE / "appliance" / key, lambda entry: build(entry, root), replaces="[!.]*") / "appliance.iso"


def build(entry: Path, root: Path):
    work = entry / "work"
    for name in ["bin", "kubernetes", "archives"]:
        (work / name).mkdir(parents=True)
    images.write_tree(work / "tree", root)
    run("strip", "-o", work / "bin/corbel", CORBEL)
    run("strip", "-o", work / "bin/corbel-agent", images.AGENT)
    run("cp", programs.helm() / "helm", work / "bin")
    run("cp", "--link", *programs.kubernetes().iterdir(), *programs.etcd().iterdir(), work / "kubernetes")
    for number, archive in enumerate(containers.archives(programs.KUBERNETES)):
        os.link(archive, work / f"archives/{number}.tar")
    containers.write_layout(work / "bridge", containers.bridge_image())
    (work / "profile.yaml").write_text(
        json.dumps(
            resource(
                "ClusterProfile",
                f"appliance-{VERSION}",
                {
                    "profileName": "appliance",
                    "type": "infra",
                    "version": VERSION,
                    "layers": [
                        {"name": "os", "type": "os", "pack": {"name": "appliance", "version": VERSION}},
                        {
                            "name": "k8s",
                            "type": "k8s",
                            "pack": {"name": "edge-k8s", "version": programs.KUBERNETES},
                            "values": distribution.values(programs.KUBERNETES),
                        },
                        {"name": "cni", "type": "cni", "pack": {"name": "bridge", "version": "1.0.0"}},
                    ],
                },
            )
        )
    )
    hashed = run("openssl", "passwd", "-6", "-stdin", input=PASSWORD).strip()
    (work / "local.yaml").write_text(
        json.dumps(
            {
                "corbel": {"name": "host-1", "managementMode": "local"},
                "install": {"system": {"size": 1024}},
                "users": [{"name": "ada", "passwd": hashed, "lock_passwd": False, "groups": ["corbel-admin"]}],
            }
        )
    )
    run(
        APPLIANCE / "build",
        "--bin",
        "bin",
        "--images",
        "archives",
        "--profile",
        "profile.yaml",
        "--add",
        PACKS / "bridge.yaml",
        "--add",
        "bridge",
        "--kernel-arguments",
        systems.EMULATOR_ARGUMENTS,
        VERSION,
        "tree",
        "kubernetes",
        systems.signing_key(),
        "local.yaml",
        cwd=work,
    )
    (work / f"appliance-{VERSION}.iso").rename(entry / "appliance.iso")
    shutil.rmtree(work)
