"""Starts a hub and three hosts on this machine, which become a Kubernetes cluster with a web application.

`make demo` installs the Debian packages that this needs, and then runs it; see docs/tutorial.md."""

import argparse
import json
import math
import os
import pwd
import re
import secrets
import shlex
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path

from .lab import network, programs, requirements, systems
from .lab.api import field, is_ready
from .lab.checklist import Checklist, LiveLines
from .lab.hub import CORBEL, documents
from .lab.isolation import INTERRUPTED, isolated
from .lab.lab import (
    CLUSTER,
    FIRST_VERSION,
    Lab,
    claim_directory,
    control_plane,
    edge_cluster,
    first_wait,
    health,
    wait_until,
)
from .lab.network import PortForward
from .lab.shell import PROJECT, LabError, run
from .lab.traffic import PROMETHEUS_PORT, WEB_PORT, Traffic, fetch

# Who has called `make demo`. That user gets the browser and the kubeconfigs.
USER = pwd.getpwuid(int(os.environ.get("SUDO_UID") or os.getuid()))
HOSTS = 3
NEXT_VERSION = "1.1.0"
LOCAL_UI_PORT, TECHNICIAN = 5080, "ada"
# How long the hosts may make no progress.
STALL_SECONDS = 1200
BUILD_LOG = "build.log"


class Demo:
    def __init__(self, directory: Path):
        self.directory = directory
        self.hub_port = PortForward(7443)
        self.api_port = PortForward(16443)
        self.web_port = PortForward(8080)
        self.prometheus_port = PortForward(9090)
        self.local_ui_port = PortForward(LOCAL_UI_PORT)
        self.password = secrets.token_urlsafe(9)
        self.needs_build = not (os.environ.get("CORBEL") and os.environ.get("CORBEL_AGENT"))
        self.checklist = Checklist(
            [
                "Build Corbel" if self.needs_build else f"Use the programs in {CORBEL.parent}",
                "Download Kubernetes and Debian",
                "Start the hub",
                "Build the hosts' images",
                f"Boot and register {HOSTS} hosts",
                "Create the cluster on the first host",
                "Join the other hosts",
                "Start nginx and Prometheus",
            ]
        )
        self._console = ""
        self._browser = start_browser()

    def build(self):
        """Builds the programs, and downloads everything else meanwhile."""
        items = [""]
        result = Future()

        def download():
            try:
                result.set_result(systems.download(items.append))
            except Exception as error:
                result.set_exception(error)

        def show_build(progress: str):
            # A failed download is reported at once, and not after the build.
            if result.done():
                result.result()
            self.checklist.show(progress)

        threading.Thread(target=download, daemon=True).start()
        with self.checklist.step():
            if self.needs_build:
                compile_programs(self.directory / BUILD_LOG, show_build)
        with self.checklist.step():
            wait_until(lambda: (result.done(), items[-1]), math.inf, self.checklist.show)
            result.result()

    def run(self, groups: list[Path]) -> int:
        """Runs in the lab's namespaces until it is interrupted."""
        with Lab(self.directory, groups, self.hub_port.port) as lab:
            try:
                self._provision(lab)
            except LabError as error:
                lab.save_logs()
                raise LabError(f"{error}\nThe logs of the hub and the hosts are in {self.directory}") from None
            with Traffic(lab.site) as traffic:
                self._forward_ports(lab, traffic)
                self._write_files(lab)
                print(self._next_steps(), flush=True)
                try:
                    show_status(lab, traffic)
                finally:
                    print("\nStopping the hosts and deleting their disks", file=sys.stderr, flush=True)

    def _provision(self, lab: Lab):
        def wait(observe):
            holds, seen = lab.wait_until(observe, STALL_SECONDS, self.checklist.show, since_progress=True)
            if not holds:
                raise LabError(f"the hosts have made no progress for {STALL_SECONDS // 60} minutes: {seen}")

        def registered():
            missing = sorted(lab.hosts.keys() - lab.registered_hosts())
            return not missing, f"waiting for {', '.join(missing)}"

        with self.checklist.step():
            lab.hub.start()
        self._open_console(lab)
        with self.checklist.step():
            self.checklist.show(f"Kubernetes {programs.KUBERNETES}")
            systems.kubernetes()
            for version in [FIRST_VERSION, NEXT_VERSION]:
                self.checklist.show(f"OS image {version}")
                systems.system(version)
            self.checklist.show("pushing the images to the hub")
            lab.fill_hub()
        with self.checklist.step():
            hosts = [lab.add_host() for _ in range(HOSTS)]
            wait(registered)
        with self.checklist.step():
            lab.hub.apply(self._user_data(), edge_cluster([control_plane(hosts)], userDataFrom={"name": "technician"}))
            wait(lambda: (field(cluster := lab.cluster(), "status", "owner") == "Site", first_wait(cluster)))
            lab.connect()
        with self.checklist.step():
            wait(lambda: (sum(map(is_ready, lab.nodes())) == HOSTS, first_wait(lab.cluster())))
        with self.checklist.step():
            wait(lambda: (health(cluster := lab.cluster()) == "Green", health(cluster)))
            wait(lambda: (all(fetch(host.address) for host in hosts), "waiting for the web application"))

    def _open_console(self, lab: Lab):
        self.hub_port.start(lambda: [("127.0.0.1", self.hub_port.port)])
        setup = json.loads(lab.hub.corbel("hub", "setup-code", "--data-dir", lab.hub.data, "--output", "json"))
        address = self._forwarded(setup["address"])
        self._console = f"{address} with the one-time code {setup['code']}"
        self.checklist.note(
            f"        Watch the next steps in the console. Your browser will warn of its certificate.\n"
            f"        {self._console}"
        )
        if self._browser:
            print(address, file=self._browser.stdin, flush=True)

    def _user_data(self) -> dict:
        """Returns a Secret with a user who can sign in to the local UI of each host."""
        hashed = run("openssl", "passwd", "-6", "-stdin", input=self.password).strip()
        user = {"name": TECHNICIAN, "passwd": hashed, "lock_passwd": False, "groups": ["corbel-admin"]}
        return {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "technician"},
            "stringData": {"userData": "#cloud-config\n" + json.dumps({"users": [user]})},
        }

    def _forward_ports(self, lab: Lab, traffic: Traffic):
        self.local_ui_port.start(lambda: [(lab.hosts["host-1"].address, LOCAL_UI_PORT)])
        self.api_port.start(lambda: [(network.VIRTUAL_IP, network.API_PORT)])
        self.web_port.start(lambda: [(address, WEB_PORT) for address in traffic.nodes.values()])
        self.prometheus_port.start(lambda: [(address, PROMETHEUS_PORT) for address in traffic.nodes.values()])

    def _forwarded(self, text: str) -> str:
        """Replaces addresses in the lab, which mean something else outside of it, with the ports that lead there."""
        text = text.replace(f"{network.HUB_ADDRESS}:{self.hub_port.port}", f"127.0.0.1:{self.hub_port.port}")
        return text.replace(f"{network.VIRTUAL_IP}:{network.API_PORT}", f"127.0.0.1:{self.api_port.port}")

    def _write_files(self, lab: Lab):
        """Writes what the user needs in another terminal."""
        hub, site = self.directory / "hub.kubeconfig", self.directory / f"{CLUSTER}.kubeconfig"
        path = f"{CORBEL.parent}:{programs.kubernetes(programs.KUBERNETES)}"
        files = {
            hub: self._forwarded(lab.hub.kubeconfig.read_text()),
            site: self._forwarded(lab.site.kubeconfig.read_text()),
            self.directory / "os-upgrade.yaml": documents(lab.system_change(systems.system(NEXT_VERSION))),
            self.directory / "env": (
                f"export PATH={shlex.quote(path)}:$PATH\n"
                f"export CORBEL_KUBECONFIG={shlex.quote(str(hub))}\n"
                f"export KUBECONFIG={shlex.quote(str(site))}\n"
            ),
        }
        for file, text in files.items():
            file.touch(mode=0o600)
            file.write_text(text)
            os.chown(file, USER.pw_uid, USER.pw_gid)

    def _next_steps(self) -> str:
        login = f"as {TECHNICIAN} with the password {self.password}"
        directory = shlex.quote(min(os.path.relpath(self.directory), str(self.directory), key=len))
        return f"""
The cluster {CLUSTER} is healthy.

  Web application  http://127.0.0.1:{self.web_port.port}
  Prometheus       http://127.0.0.1:{self.prometheus_port.port}
  Console          {self._console}
  Local UI         https://127.0.0.1:{self.local_ui_port.port} of host-1, {login}

The hub and the hosts make their own certificates, so your browser will warn you.

Three things to try in another terminal, after `source {directory}/env`:

  1. Look around.
       kubectl get nodes,pods -A -o wide
       kubectl exec -n web deploy/web -- nslookup web.web.svc.cluster.local

  2. See what a new OS image would do to each host.
       corbel plan -f {directory}/os-upgrade.yaml --rehearse

  3. Install it, and watch the request counter below while the hosts reboot. It takes about nine minutes.
       corbel apply -f {directory}/os-upgrade.yaml --no-wait
       corbel approve {CLUSTER}

docs/tutorial.md explains these steps. Ctrl-C stops everything.
"""


def start_as(user: pwd.struct_passwd, *command, **options) -> subprocess.Popen:
    if user.pw_uid != os.getuid():
        groups = os.getgrouplist(user.pw_name, user.pw_gid)
        environment = os.environ | {"HOME": user.pw_dir, "USER": user.pw_name, "LOGNAME": user.pw_name}
        options |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": groups, "env": environment}
    return subprocess.Popen(command, text=True, errors="replace", **options)


def start_browser() -> subprocess.Popen | None:
    """Returns a process that opens the address on its standard input; None without a desktop.

    It starts early, so that the browser runs outside the lab's namespaces."""
    if not (os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY")):
        return None
    script = 'read -r address && exec xdg-open "$address" > /dev/null 2>&1'
    return start_as(USER, "sh", "-c", script, stdin=subprocess.PIPE, start_new_session=True)


def compile_programs(log: Path, show: Callable[[str], None]):
    """Builds the programs, and shows how far that has come. The compiler's output goes to `log`."""
    show("fetching the Swift packages")
    modules = {path.name for path in PROJECT.glob("Sources/*/*")}
    compiled = set()
    owner = pwd.getpwuid((PROJECT / ".build").stat().st_uid)
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    build = start_as(owner, PROJECT / "Tools/build", "programs", start_new_session=True, **pipes)
    with build, open(log, "w", buffering=1) as file:
        try:
            for line in build.stdout:
                file.write(line)
                if not (found := re.match(r"\[(\d+)/(\d+)\] Compiling (\S+)", line)):
                    continue
                # Nine of ten tasks are small files of libraries, but the modules take two thirds of the time.
                compiled |= modules & {found[3]}
                show(
                    f"{len(compiled)} of {len(modules)} modules"
                    if len(compiled) > 1
                    else f"the libraries, task {found[1]} of {found[2]}"
                )
        except BaseException:
            os.killpg(build.pid, signal.SIGINT)
            raise
    if build.returncode != 0:
        raise LabError(f"the build has failed. This is the end of {log}:\n{run('tail', '--lines=20', log)}")


def show_status(lab: Lab, traffic: Traffic):
    """Keeps showing the hosts and the request counter. Without a terminal, it prints them when more than the number
    of successful requests has changed."""
    screen, last = LiveLines(), None
    while True:
        hosts = [
            f"  {host.name}  slot {host.boots[-1].slot}  "
            + ("serving" if host.name in traffic.nodes else "out of service")
            for host in lab.hosts.values()
        ]
        counter = f"  Requests to the web application: {traffic.succeeded} succeeded, {len(traffic.failures)} failed"
        if screen.is_terminal:
            screen.show([*hosts, counter])
        elif last != (last := (hosts, len(traffic.failures))):
            print(*hosts, counter, sep="\n", file=sys.stderr, flush=True)
        time.sleep(0.5)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "--directory",
        type=Path,
        default=Path("corbel-demo"),
        help="where to keep disks, logs and kubeconfigs; it is emptied at each start (default: %(default)s)",
    )
    directory = parser.parse_args().directory.absolute()
    requirements.check(directory)
    with claim_directory(directory):
        demo = Demo(directory)
        demo.build()
        code = isolated(demo.run)
    if code != INTERRUPTED:
        return code
    print(f"Stopped. The logs are in {directory}", file=sys.stderr)
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(INTERRUPTED)
