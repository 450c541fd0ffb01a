"""Under systemd, the Debian packages of hub and agent are installed, upgraded and removed."""

import json
import shutil
from pathlib import Path

from corbel_dev.lab import roots, systems
from corbel_dev.lab.host import Host
from corbel_dev.lab.shell import run as execute

from ..scenario import Scenario

ON_REQUEST = True
IS_SMALL = True
EMPTY_HUB = True
VERSIONS = OLD, NEW = ["0.0.1", "0.0.2"]
APT = "DEBIAN_FRONTEND=noninteractive apt-get --yes --quiet --no-install-recommends"


def prepare(directory: Path):
    """Builds both versions, and downloads what their dependencies add to the lab's Debian."""
    programs, packages = systems.write_programs(directory / "bin"), directory / "packages"
    (packages / "dependencies/partial").mkdir(parents=True)
    for version in VERSIONS:
        (packages / version).mkdir()
        systems.write_packages(packages / version, programs, version)
    execute(
        "apt-get",
        "install",
        "--yes",
        "--download-only",
        "--no-install-recommends",
        "--option",
        f"Dir::State::status={roots.root('lab')}/var/lib/dpkg/status",
        "--option",
        f"Dir::Cache::archives={packages}/dependencies",
        "--option",
        "Dir::Cache::pkgcache=",
        *(packages / OLD).glob("*.deb"),
    )


def run(test: Scenario):
    hub, host = start_machine(test), start_machine(test)
    install_hub(test, hub)
    install_agent(test, hub, host)
    upgrade(test, hub, host)
    remove(test, hub, host)


def shell(machine: Host, script: str) -> str:
    return machine.run("sh", "-ec", f"exec 2>&1; cd /root/packages; export HOME=/root; {script}").strip()


def start_machine(test: Scenario) -> Host:
    machine = test.lab.add_plain_machine()
    test.expect(
        f"{machine.name} runs Debian",
        lambda: (
            "active" in machine.run("sh", "-c", "[ -x /root/corbel-agent ] && systemctl is-active multi-user.target"),
            "",
        ),
    )
    shutil.copytree(test.lab.directory / "packages", machine.path("/root/packages"))
    return machine


def install_hub(test: Scenario, hub: Host):
    shell(hub, f"{APT} install ./dependencies/*.deb ./{OLD}/corbel_*.deb")
    test.check("a new hub does not start by itself", shell(hub, "systemctl is-active corbel || true") == "inactive")
    shell(
        hub,
        f"""echo 'OPTIONS="--listen 0.0.0.0:7443 --tls-san {hub.address}"' > /etc/default/corbel
        systemctl enable --now corbel""",
    )
    test.expect("the hub serves once it is enabled", lambda: ("default" in shell(hub, "corbel get namespaces"), ""))
    user = shell(hub, "stat --format %U /proc/$(systemctl show -P MainPID corbel)")
    test.check("it runs as a user of its own", user == "corbel", user)
    backups = shell(
        hub,
        """install -d -o corbel -g corbel /backup; systemctl enable --now corbel-backup.timer
        systemctl start corbel-backup; ls /backup""",
    )
    test.check("the service of the nightly timer makes a backup", ".tar.age" in backups, backups)


def install_agent(test: Scenario, hub: Host, host: Host):
    settings = {
        "url": f"https://{hub.address}:7443",
        "ca": hub.path("/var/lib/corbel/pki/ca.pem").read_text(),
        "token": shell(hub, "corbel token create 2> /dev/null"),
    }
    execute(
        "install",
        "-D",
        "/dev/stdin",
        host.path("/etc/corbel/user-data.yaml"),
        input=json.dumps({"corbel": {"name": host.name, "hub": settings}}),
    )
    shell(host, f"{APT} install ./dependencies/*.deb ./{OLD}/*.deb")
    expect_connected(test, hub, host)


def expect_connected(test: Scenario, hub: Host, host: Host):
    test.expect(
        "the hub gets the logs of the host", lambda: ("corbel-agent" in shell(hub, f"corbel host logs {host.name}"), "")
    )


def upgrade(test: Scenario, hub: Host, host: Host):
    for machine, unit, files in [(hub, "corbel", "corbel_*.deb"), (host, "corbel-agent", "*.deb")]:
        before = shell(machine, f"systemctl show -P InvocationID {unit}")
        shell(machine, f"{APT} install ./{NEW}/{files}")
        test.check(f"the upgrade restarts {unit}", shell(machine, f"systemctl show -P InvocationID {unit}") != before)
        expect_connected(test, hub, host)
    test.check("the hub has kept its options", hub.address in hub.path("/etc/default/corbel").read_text())


def remove(test: Scenario, hub: Host, host: Host):
    for machine, packages in [(host, "corbel-agent corbel"), (hub, "corbel")]:
        shell(machine, f"{APT} purge {packages}")
        left = shell(
            machine,
            """systemctl list-units --state=active,activating --no-legend 'corbel*'
            find /usr /etc/systemd -name '*corbel*'""",
        )
        test.check(f"no unit or program of Corbel is left on {machine.name}", not left, left)
    test.check("the host has no data left", not host.path("/var/lib/corbel").is_symlink())
    shell(hub, f"{APT} install ./{NEW}/corbel_*.deb; systemctl start corbel")
    test.expect("a purge has kept the hub's data", lambda: (host.name in shell(hub, "corbel host list"), ""))
