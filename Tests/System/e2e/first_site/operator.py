"""Root on the hub's machine, who follows the guide to a first site."""

import json
import re
import shlex
import shutil
from pathlib import Path

from corbel_dev.lab import guides, mirrors, releases, systems
from corbel_dev.lab.api import API
from corbel_dev.lab.host import Host
from corbel_dev.lab.shell import LabError, run
from corbel_dev.versions import Versions

from ..reference.profiles import merged, read
from ..scenario import ROLLOUT, Scenario

GUIDE = "set-up-a-first-site"
HOME = "/root/site"


def differences() -> dict:
    return read(Path(__file__).with_name("differences.yaml"))[0]


def versions() -> Versions:
    """Returns what `corbel init` downloads without options, in the versions that CONTENT has."""
    own = Versions()
    own.digests = {}
    del own.defaults["helm"], own.defaults["kube-prometheus-stack"]
    for name, version in releases.other_versions().items():
        if name not in differences()["versions"]:
            raise LabError(f"CONTENT/versions.json has {name}, whose version differences.yaml does not let differ")
        own.defaults[name]["version"] = version
    return own


def prepare(directory: Path):
    """Makes the package and the mirrors. It needs the network."""
    systems.write_packages(directory, systems.write_programs(directory / "bin"), "0.0.0")
    relations = run("dpkg-deb", "--show", "--showformat=${Depends}, ${Recommends}", *directory.glob("corbel_*.deb"))
    mirrors.prepare(directory / "mirrors", versions(), re.findall(r"(?:^|, )([^ ,]+)", relations))


class Operator:
    def __init__(self, test: Scenario):
        self.test = test
        self.commands = [text.strip() for language, _, text in guides.blocks(GUIDE) if language == "shell"]
        self.machine = test.lab.add_hub_machine(mirrors.CLIENT_FILES)
        test.expect(
            "the hub's machine runs Debian", lambda: (True, self.machine.run("getent", "hosts", mirrors.HUB_NAME))
        )
        self.home = self.machine.path(HOME)
        self.home.mkdir()

    def shell(self, script: str) -> str:
        """Returns all that a script prints. Raises LabError if it fails."""
        # Helm and kubectl for the guides that ask for them.
        path = "/usr/sbin:/usr/bin:/usr/lib/corbel/hub:/root/bin"
        script = f"cd {HOME}; {{ {script}\n}} 2>&1 | tee --append /root/terminal.log"
        variables = ["HOME=/root", f"PATH={path}", "DEBIAN_FRONTEND=noninteractive"]
        return self.machine.run("env", "-i", *variables, "bash", "-eo", "pipefail", "-c", script, timeout=ROLLOUT)

    def type(self, command: str) -> str:
        """Runs a command, and shows it with the end of its output."""
        self.test.say(f"$ {command}")
        output = self.shell(command)
        self.test.say("\n" + "\n".join(output.splitlines()[-40:]))
        return output

    def follow(self, guide: str, section: str = "Steps") -> str:
        output = guides.follow(guide, self.home, lambda words: self.shell(shlex.join(words)), section)
        self.test.check(f"a reader can follow {guide}: {section}", True)
        return output

    def install(self):
        shutil.copy(next(self.test.lab.directory.glob("corbel_*.deb")), self.home / self.commands[0].split()[-1])
        self.shell(f"apt-get update; {self.commands[0]} --yes")
        self.test.check("apt installs the package and what it needs", True)
        versions().write(self.machine.path("/usr/lib/corbel/packaging/versions.json"))

    def init(self):
        values = differences()["kubernetes"]
        if own := releases.cluster_configuration():
            values = merged(values, {"cluster": {"config": {"clusterConfiguration": own}}})
        (self.home / "values.json").write_text(json.dumps(values))
        command = f"{self.commands[1]} {shlex.join(mirrors.OPTIONS)} --kubernetes-values values.json"
        self.test.require("`corbel init` builds the starter", "is ready" in self.type(command))
        self.test.check("the second time, it downloads nothing", "downloading" not in self.shell(command))
        self._connect_lab()
        [profile] = json.loads(self.test.lab.hub.api.kubectl("get", "clusterprofiles", "-o", "json"))["items"]
        [layer] = [layer for layer in profile["spec"]["layers"] if layer["type"] == "cni"]
        layer["values"] += "".join(f"    {key}: {json.dumps(item)}\n" for key, item in differences()["cilium"].items())
        self.test.lab.hub.api.kubectl("replace", "-f", "-", input=json.dumps(profile))

    def _connect_lab(self):
        """Has the lab's checks use the package's hub. The lab has its own mounts, so the machine's names stay."""
        hub = self.test.lab.hub
        hub.data.mkdir(exist_ok=True)
        (hub.data / "hosts").write_text(f"127.0.0.1 localhost\n{self.machine.address} {mirrors.HUB_NAME}\n")
        run("mount", "--bind", hub.data / "hosts", "/etc/hosts")
        shutil.copy(self.machine.path("/var/lib/corbel/admin.kubeconfig"), hub.kubeconfig)
        hub.api = API(hub.kubeconfig)

    def boot_hosts(self, count: int) -> list[Host]:
        """Downloads the installer, and starts hosts with its OS image and its settings."""
        lab = self.test.lab
        self.type(self.commands[2])
        self.shell(f"xorriso -osirrox on -indev {self.commands[2].split()[-1]} -extract /corbel medium")
        medium = self.home / "medium"
        manifest = json.loads((medium / "manifest.json").read_text())
        user_data = json.loads((medium / "site.json").read_text())["userData"]
        system = systems.System(manifest["version"], medium / "system.img", manifest["digest"].split(":")[1], None)
        key = medium / "key.pem"
        key.write_text(next(iter(manifest["trustedKeys"].values())))
        files = systems.lab_files() | mirrors.NAME_SERVER
        self.test.check("the hosts get only the listed files", files.keys() == differences()["files"].keys())
        for number in range(1, count + 1):
            # A container has no serial number to take its name from.
            user_data["corbel"]["name"] = f"host-{number}"
            lab.add_host(system, user_data=user_data, trusted_key=key, settings=files)
        self.test.expect("the hosts register", lambda: (len(lab.registered_hosts()) == count, lab.registered_hosts()))
        return list(lab.hosts.values())
