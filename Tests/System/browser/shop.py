"""A lab whose hub has packs and a profile, but no cluster, in a process of its own.

The lab has its own network namespace. Chromium stays outside, and reaches the hub through a forwarded port. What a
person does at the site, such as switching a machine on, is a request to this process on a Unix socket."""

import subprocess
import sys
import time
from contextlib import suppress
from multiprocessing.connection import Client, Listener
from pathlib import Path

from corbel_dev.lab import programs, requirements, systems
from corbel_dev.lab.api import kubectl
from corbel_dev.lab.isolation import isolated
from corbel_dev.lab.lab import FIRST_VERSION, Lab, claim_directory
from corbel_dev.lab.network import PortForward
from corbel_dev.lab.shell import PROJECT, LabError

NEXT_VERSION = "1.1.0"
DIRECTORY = PROJECT / ".build/browser"
SOCKET = DIRECTORY / "control"
LOG = PROJECT / ".build/browser.log"


class Site:
    """The requests that the lab's process serves."""

    def __init__(self, lab: Lab):
        self.lab = lab

    def url(self) -> str:
        return f"https://127.0.0.1:{self.lab.hub.port}"

    def hub_output(self) -> str:
        return self.lab.hub.log.read_text()

    def switch_on(self, count: int, version: str):
        """Switches on new machines with a system, until there are `count`."""
        while len(self.lab.hosts) < count:
            self.lab.add_host(systems.system(version))

    def cut_power(self, host: str):
        self.lab.hosts[host].cut_power()

    def booted_slots(self, host: str) -> str:
        return "".join(boot.slot for boot in self.lab.hosts[host].boots)

    def kubectl(self, kubeconfig: Path, *words: str) -> str:
        """Runs kubectl in the site's network, and returns its output or its error."""
        try:
            return kubectl(kubeconfig, "--request-timeout=10s", *words)
        except LabError as error:
            return f"error: {error}"

    def save_logs(self):
        self.lab.save_logs()

    def stop(self):
        """`serve` ends after this request."""


def at_site(name: str, *arguments):
    """Calls a method of `Site` in the lab's process."""
    with Client(str(SOCKET)) as connection:
        connection.send((name, arguments))
        result = connection.recv()
    if isinstance(result, Exception):
        raise result
    return result


def is_running() -> bool:
    with suppress(OSError):
        return bool(at_site("url"))
    return False


def start(outlives_tests: bool) -> subprocess.Popen:
    """Returns once the hub serves. The first time, building the images takes some minutes."""
    tie = [] if outlives_tests else ["setpriv", "--pdeathsig", "KILL"]
    with LOG.open("w") as log:
        process = subprocess.Popen(
            [*tie, sys.executable, "-B", "-m", __name__],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
    while not is_running():
        assert process.poll() is None, f"the lab has not started:\n{LOG.read_text()}"
        time.sleep(1)
    return process


def serve(groups: list[Path], port: PortForward) -> int:
    with Lab(DIRECTORY, groups, port.port) as lab:
        lab.start_hub()
        lab.hub.publish(systems.system(NEXT_VERSION))
        port.start(lambda: [("127.0.0.1", port.port)])
        site, name = Site(lab), ""
        with Listener(str(SOCKET)) as listener:
            SOCKET.chmod(0o600)
            while name != "stop":
                # A test run may be interrupted in the middle of a request.
                with suppress(OSError, EOFError), listener.accept() as connection:
                    name, arguments = connection.recv()
                    try:
                        result = getattr(site, name)(*arguments)
                    except Exception as error:
                        result = RuntimeError(f"{name}: {error!r}")
                    connection.send(result)
    return 0


def main() -> int:
    if sys.argv[1:] == ["stop"]:
        return at_site("stop")
    requirements.check()
    # The lab has no route to the package archives.
    programs.helm()
    systems.kubernetes()
    for version in [FIRST_VERSION, NEXT_VERSION]:
        systems.system(version)
    port = PortForward(7443)
    with claim_directory(DIRECTORY):
        return isolated(lambda groups: serve(groups, port))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"error: {error}")
