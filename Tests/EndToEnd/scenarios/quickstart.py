"""The commands of the guide to a first site lead from an empty hub to three nodes.

The downloads come from local mirrors, and the pod network is the lab's. The hosts are containers, so they start from the
system and the settings in the ISO, without its boot loader and its installation."""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from lab import mirrors, programs, systems
from lab.shell import CORBEL, PROJECT, run as execute
from scenario import PROVISIONING, Scenario

ON_REQUEST = True
EMPTY_HUB = True
GUIDE = PROJECT / "docs/how-to/set-up-a-first-site.md"
NOBODY = 65534


def prepare(directory: Path):
    mirrors.prepare(directory / "mirrors")
    programs_directory = directory / "release/bin"
    programs_directory.mkdir(parents=True)
    for name, program in [("corbel", CORBEL), ("corbel-agent", systems.agent())]:
        execute("strip", "-o", programs_directory / name, program)
    shutil.copy(programs.helm() / "helm", programs_directory)
    shutil.copy(programs.kubernetes() / "kubectl", programs_directory)
    shutil.copytree(PROJECT / "packaging", directory / "release/packaging")


def run(test: Scenario):
    lab = test.lab
    steps = GUIDE.read_text().partition("\n## Steps\n")[2].partition("\n## ")[0]
    commands = [shlex.split(block) for block in re.findall(r"```shell\n(.*?)```", steps, re.DOTALL)]
    test.require("the guide has five commands", len(commands) == 5, [" ".join(words[:3]) for words in commands])
    _, init, download, create, get_nodes = commands
    test.say("not run: the installation of the Debian package, and --hub-name, which starts its service")

    user = User(lab.directory, lab.hub.kubeconfig)
    bundle = build_bundle(test, user.home / "starter.tar")
    option = init.index("--hub-name")
    init[option:option + 2] = ["--from", str(bundle)]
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


def build_bundle(test: Scenario, bundle: Path) -> Path:
    """Has `corbel init` build everything at another hub, as a release does."""
    release = test.lab.directory / "release"
    with mirrors.serving(test.lab.directory / "mirrors") as (options, environment):
        key = Path(environment["HOME"], ".config/corbel/signing.key")
        execute("install", "-D", "--mode=600", systems.signing_key(), key)
        command = [release / "packaging/starter/bundle", release / "bin/corbel", bundle, *options]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as build:
            for line in build.stdout:
                test.say(line.rstrip(), "…")
    test.require("`corbel init` builds the starter content from the mirrors", build.returncode == 0)
    return bundle


def boot(test: Scenario, iso: Path, number: int):
    medium = test.lab.directory / "medium"
    if not medium.exists():
        execute("xorriso", "-osirrox", "on", "-indev", iso, "-extract", "/corbel", medium)
    manifest, site = (json.loads((medium / name).read_text()) for name in ["manifest.json", "site.json"])
    system = systems.System(manifest["version"], medium / "system.img", manifest["digest"].removeprefix("sha256:"), None)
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
        done = subprocess.run(words, env=self._environment, cwd=self.home, user=NOBODY, group=NOBODY, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=seconds)
        assert done.returncode == 0, f"{shlex.join(words)} has failed:\n{done.stdout}"
        return f"$ {shlex.join(words)}\n{done.stdout}"
