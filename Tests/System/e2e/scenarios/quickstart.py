"""The commands of the guide to a first site lead from an empty hub to three nodes, and the next guides work there.

The downloads come from local mirrors, and the pod network is the lab's. The hosts are containers, so they start from
the OS image and the settings in the ISO, without its boot loader and its installation."""

import json
import os
import shlex
import shutil
import subprocess
from pathlib import Path

from corbel_dev.lab import containers, guides, mirrors, programs, systems
from corbel_dev.lab.shell import PROJECT
from corbel_dev.lab.shell import run as execute

from ..scenario import PROVISIONING, Scenario

ON_REQUEST = True
EMPTY_HUB = True
NEXT_GUIDES = ["deploy-an-application", "back-up-a-cluster", "use-a-cluster-template", "share-packs-and-profiles"]
NOBODY = 65534
NGINX_CONFIGURATION = b"""daemon off; user nobody nogroup; pid /pid; error_log stderr; events {}
http { access_log off; server { listen 80; return 200; } }"""


def prepare(directory: Path):
    mirrors.prepare(directory / "mirrors")
    programs_directory = systems.write_programs(directory / "release/bin")
    shutil.copy(programs.kubernetes() / "kubectl", programs_directory)
    nginx = containers.nginx_image()
    nginx.layers.append({"nginx.conf": NGINX_CONFIGURATION, "var/lib/nginx/empty": b""})
    nginx.config["Cmd"] = ["nginx", "-e", "stderr", "-c", "/nginx.conf"]
    containers.write_layout(directory / "nginx", nginx)
    shutil.copytree(PROJECT / "packaging", directory / "release/packaging")
    systems.write_packages(directory, programs_directory, "0.1.0")


def run(test: Scenario):
    lab = test.lab
    commands = [shlex.split(text) for language, _, text in guides.blocks("set-up-a-first-site") if language == "shell"]
    test.require("the guide has five commands", len(commands) == 5, [" ".join(words[:3]) for words in commands])
    _, init, download, create, get_nodes = commands

    user = User(lab.directory, lab.hub.kubeconfig)
    bundle = build_bundle(test, user.home / "starter.tar")
    check_package(test, init, download, bundle)
    option = init.index("--hub-name")
    init[option : option + 2] = ["--from", str(bundle)]
    test.say(user.run(init))
    test.check("the same command changes nothing the second time", "is ready" in user.run(init))
    test.say(user.run(download))

    hosts = [boot(test, user.home / download[-1], number) for number in range(1, 4)]
    test.expect("the hosts register", lambda: (len(lab.registered_hosts()) == len(hosts), lab.registered_hosts()))
    test.say(user.run(["corbel", "host", "list"]))
    test.say(user.run(create, PROVISIONING))
    nodes = user.run(get_nodes)
    test.say(nodes)
    test.check("kubectl shows three ready nodes", nodes.count(" Ready ") == len(hosts))

    user.run(["corbel", "image", "push", str(lab.directory / "nginx"), "docker.io/library/nginx:1.27"])
    for guide in NEXT_GUIDES:
        test.say(guides.follow(guide, user.home, user.run))
        test.check(f"a reader can follow the guide {guide}", True)
    download[-1] = "north.iso"
    test.expect(
        "the other project gets the profile",
        lambda: ("starter" in (seen := user.run(["corbel", "profile", "list", "-n", "north"])), seen),
        600,
    )
    test.say(user.run([*download, "-n", "north"]))
    test.say(
        user.run("corbel cluster create kiosk -n north --hosts a --air-gapped --allow-unregistered --dry-run".split())
    )
    test.say(user.run("corbel cluster remove-profile shop-1 web --yes".split()))


def build_bundle(test: Scenario, bundle: Path) -> Path:
    """Has `corbel init` build everything at another hub, as a release does."""
    release = test.lab.directory / "release"
    with mirrors.serving(test.lab.directory / "mirrors") as (options, environment):
        key = Path(environment["HOME"], ".config/corbel/signing.key")
        execute("install", "-D", "--mode=600", systems.signing_key(), key)
        command = [release / "packaging/starter/bundle", release / "bin/corbel", bundle, *options]
        with subprocess.Popen(
            command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as build:
            for line in build.stdout:
                test.say(line.rstrip(), "…")
    test.require("`corbel init` builds the starter content from the mirrors", build.returncode == 0)
    return bundle


def check_package(test: Scenario, init: list[str], download: list[str], bundle: Path):
    """Runs the first three commands on a Debian with systemd. The rest of the scenario uses the lab's own hub."""
    machine = test.lab.add_plain_machine()
    test.expect(
        "a machine runs Debian",
        lambda: (
            "active" in machine.run("sh", "-c", "[ -x /root/corbel-agent ] && systemctl is-active multi-user.target"),
            "",
        ),
    )
    for file in [next(test.lab.directory.glob("corbel_*.deb")), bundle, bundle.with_suffix(".pub")]:
        shutil.copy(file, machine.path("/root"))
    script = f"""cd /root; export HOME=/root; echo 127.0.0.1 hub.example.com >> /etc/hosts
        dpkg --install --force-depends corbel_*.deb > /dev/null 2>&1
        {shlex.join(init)} --from {bundle.name}; {shlex.join(download)}; systemctl is-enabled corbel"""
    output = machine.run("sh", "-ec", "exec 2>&1; " + script)
    test.say(output)
    test.check(
        "the package's hub runs under systemd, and gives out an installer", machine.path("/root/corbel.iso").exists()
    )
    page = execute(
        "curl", "--silent", "--insecure", "--noproxy", "*", f"https://{machine.address}:7443/docs/tutorial.html"
    )
    test.check("that hub serves the documentation", "make demo" in page, page[:200])
    machine.cut_power()
    del test.lab.hosts[machine.name]
    shutil.rmtree(machine.directory)


def boot(test: Scenario, iso: Path, number: int):
    medium = test.lab.directory / "medium"
    if not medium.exists():
        execute("xorriso", "-osirrox", "on", "-indev", iso, "-extract", "/corbel", medium)
    manifest, site = (json.loads((medium / name).read_text()) for name in ["manifest.json", "site.json"])
    system = systems.System(
        manifest["version"], medium / "system.img", manifest["digest"].removeprefix("sha256:"), None
    )
    # A container has no serial number to take its name from.
    site["userData"]["corbel"]["name"] = f"host-{number}"
    key = medium / "release.pem"
    key.write_text(next(iter(manifest["trustedKeys"].values())))
    return test.lab.add_host(system, user_data=site["userData"], trusted_key=key)


class User:
    """An administrator of the hub who is not root."""

    def __init__(self, directory: Path, kubeconfig: Path):
        self.home = directory / "home"
        self.home.mkdir()
        own = shutil.copy(kubeconfig, self.home)
        for path in [self.home, own]:
            os.chown(path, NOBODY, NOBODY)
        self._environment = {"HOME": str(self.home), "KUBECONFIG": own, "PATH": f"{directory}/release/bin:/usr/bin"}

    def run(self, words: list[str], seconds: float = 600) -> str:
        """Returns the command and all that it prints."""
        done = subprocess.run(
            words,
            env=self._environment,
            cwd=self.home,
            user=NOBODY,
            group=NOBODY,
            text=True,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=seconds,
        )
        assert done.returncode == 0, f"{shlex.join(words)} has failed:\n{done.stdout}"
        return f"$ {shlex.join(words)}\n{done.stdout}"
