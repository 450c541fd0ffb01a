"""Builds the OS images and the Kubernetes images of the lab's hosts with `corbel image`, and caches them."""

import functools
import json
import os
import re
import shutil
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from . import containers, distribution, programs, roots
from .cache import CACHE, cached, fingerprint
from .network import HUB_ADDRESS, HUB_PORT
from .shell import CORBEL, PROJECT, LabError, run

BUILDER = PROJECT / "Sources/Host/ImageBuilder"
# What decides the content of an image. The program `corbel` itself changes far more often.
BUILDER_INPUTS = [Path(__file__), BUILDER, PROJECT / "Sources/Content/ImageFormat"]
LAB_FILES = Path(__file__).with_name("system")
# An emulated processor is slow, and stands still whenever this machine is busy.
EMULATOR_ARGUMENTS = "console=ttyS0 quiet mitigations=off cryptomgr.notests no_timer_check nosoftlockup"
BROKEN_KUBELET = '[Service]\nEnvironment="KUBELET_EXTRA_ARGS=--no-such-flag"\n'
if not distribution.IS_KUBEADM:
    BROKEN_KUBELET = "[Service]\nExecStart=\nExecStart=/bin/false\n"
# Like a driver or a firewall rule that breaks only the way to the hub. The tests call from the same address.
ISOLATED_AGENT = f"""\
[Service]
ExecStartPre=-ip rule add to {HUB_ADDRESS} ipproto tcp dport {HUB_PORT} blackhole
ExecStopPost=-ip rule delete to {HUB_ADDRESS} ipproto tcp dport {HUB_PORT} blackhole
"""
# Like a migration that fails halfway: no version of the hub can serve from what it leaves.
BROKEN_HUB = """\
[Service]
ExecStartPre=/bin/sh -c 'cd /var/lib/corbel/local && echo 99 > hub/VERSION && rm -rf store/data/member'
"""


@dataclass(frozen=True)
class Image:
    """An image file for hosts."""

    version: str
    # The file, and its SHA-256 digest in hexadecimal.
    image: Path
    digest: str
    # A file with its Pack.
    pack: Path


class System(Image):
    """An operating system for a host's slot, with containerd but without Kubernetes. Its pack is `system`."""


class Kubernetes(Image):
    """Kubernetes, with all container images of the lab's cluster."""

    def as_shipped(self) -> "Kubernetes":
        """Returns it without the lab's values, for a host that has its own kernel."""
        return replace(self, pack=self.pack.with_name("shipped-pack.json"))


def system(
    version: str,
    broken: bool = False,
    recipe: str = "lab",
    hub: bool = False,
    isolated: bool = False,
    release: Path | None = None,
) -> System:
    """Returns a system with the current agent, and builds it if any of its inputs has changed.

    In a `broken` system, kubelet does not start. Any other recipe than `lab` also boots on a virtual machine. A new
    build deletes the previous one of the same version. With `hub`, it has the programs for local management,
    and it is the hub that is broken. An `isolated` system does not reach the hub. `release` is a directory with
    the `corbel` that builds it and with its `corbel-agent`, in place of the current ones."""
    return _system(version, broken, recipe, hub, isolated, release)


def kubernetes(version: str | None = None, runtime: bool = True) -> Kubernetes:
    """Returns a Kubernetes image, and builds it if any of its inputs has changed.

    Without `runtime`, it has no containerd and runc, so that hosts use those of the OS image."""
    return _kubernetes(version or distribution.version(), runtime)


def download(show: Callable[[str], None]):
    """Gets all that the usual images and the hub need from the network. It needs none of Corbel's programs."""
    for name, get in {
        f"Kubernetes {programs.KUBERNETES}": programs.kubernetes,
        "containerd and runc": programs.runtime,
        "Helm": programs.helm,
        "the console's libraries": programs.web_libraries,
        "Debian for the hosts": lambda: roots.root("lab"),
        "etcd, CoreDNS, nginx and Prometheus": lambda: containers.archives(programs.KUBERNETES),
    }.items():
        show(name)
        get()


def lab_files() -> dict[str, str]:
    """Returns the files that a host needs in order to run as a container, by their paths."""
    own = {str(file.relative_to(LAB_FILES)): file.read_text() for file in LAB_FILES.rglob("*") if file.is_file()}
    return own | {"etc/containerd/config.toml": _containerd_configuration()}


def _add_libraries(tree: Path, program: Path):
    """Unlike a release, a debug build needs the libraries of the Swift toolchain."""
    for library in re.findall(r"=> /(\S+)", run("ldd", program)):
        if not os.path.lexists(tree / library):
            run("install", "-D", f"/{library}", tree / library)


def write_plain_root(tree: Path, files: dict[str, str], recipe: str):
    """Writes a Debian with these files, and with Corbel's programs in /root, as after a download."""
    run("cp", "--archive", roots.root(recipe), tree)
    own = lab_files() | {"etc/hosts": "127.0.0.1 localhost\n", "etc/machine-id": ""}
    for path, text in (own | files).items():
        _replace(tree / path, text)
    for name, program in [("corbel", CORBEL), ("corbel-agent", agent())]:
        run("strip", "-o", tree / "root" / name, program)
        _add_libraries(tree, program)
    (tree / "usr/lib/modules").mkdir(exist_ok=True)
    run("ln", "-sf", "/run/systemd/resolve/stub-resolv.conf", tree / "etc/resolv.conf")
    run("chroot", tree, "systemctl", "enable", "systemd-networkd", "systemd-resolved")


def signing_key(name: str = "lab") -> Path:
    """Returns a private key, whose public key has the suffix `.pub`. Local management needs signed content."""

    def build(directory: Path):
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", directory / "bundle.key")
        run("openssl", "pkey", "-in", directory / "bundle.key", "-pubout", "-out", directory / "bundle.pub")

    return cached(CACHE / "keys" / name, build) / "bundle.key"


# A lab keeps the images that it started with, even if the programs are rebuilt meanwhile.
@functools.cache
def _system(version: str, broken: bool, recipe: str, hub: bool, isolated: bool, release: Path | None) -> System:
    program = release / "corbel-agent" if release else agent()
    root = roots.root(recipe)
    boot = ["--for-containers"] if recipe == "lab" else ["--kernel-arguments", EMULATOR_ARGUMENTS]
    hub_programs = [CORBEL, programs.helm() / "helm", programs.etcd() / "etcd"] if hub else []

    def prepare(scratch: Path) -> list:
        run("strip", "-o", scratch / "corbel-agent", program)
        tree = scratch / "tree"
        # The files are those of the cached root, so they are replaced and never written to.
        run("cp", "--archive", "--link", root, tree)
        # An image that can boot has the shipped settings. As a container, it gets the lab's files from its disk.
        for path, text in lab_files().items() if recipe == "lab" else []:
            _replace(tree / path, text)
        if broken and hub:
            _replace(tree / "usr/lib/systemd/system/corbel-hub.service.d/20-broken.conf", BROKEN_HUB)
        elif broken:
            _replace(tree / "usr/lib/systemd/system/kubelet.service.d/20-broken.conf", BROKEN_KUBELET)
        if release:
            _add_libraries(tree, agent())
        if isolated:
            _replace(tree / "usr/lib/systemd/system/corbel-agent.service.d/20-isolated.conf", ISOLATED_AGENT)
        if hub:
            run("strip", "-o", scratch / "corbel", CORBEL)
            run("cp", *hub_programs[1:], scratch)
        options = [*boot, "--hub", scratch] if hub else boot
        return ["build", "--from", tree, "--name", "system", "--agent", scratch / "corbel-agent", *options]

    inputs = [LAB_FILES, program, root.name, f"broken={broken and BROKEN_KUBELET}", *hub_programs]
    inputs += [ISOLATED_AGENT] if isolated else []
    if release:
        return System(*_build("previous-systems", version, prepare, [*inputs, agent()], builder=release / "corbel"))
    return System(*_build("hub-systems" if hub else "systems", version, prepare, inputs))


@functools.cache
def _kubernetes(version: str, runtime: bool) -> Kubernetes:
    sources, own = distribution.sources(version), distribution.archives()
    runtime_files = distribution.runtime(version) if runtime else {}
    sources |= runtime_files
    # Other distributions need the pause image of these, and the lab's applications.
    archives = containers.archives(version if distribution.IS_KUBEADM else programs.KUBERNETES)

    def prepare(scratch: Path) -> list:
        files = sources | {f"{file.parent.name}.tar": file for file in archives} | {file.name: file for file in own}
        for name, file in files.items():
            (os.link if file.is_relative_to(CACHE) else shutil.copy)(file, scratch / name)
        return [
            "kubernetes",
            "--distribution",
            distribution.NAME,
            "--from",
            scratch,
            "--images",
            scratch,
            "--for-containers",
        ]

    # The names of the archives' directories cover the cached programs too.
    inputs = [archive.parent.name for archive in archives] + list(runtime_files.values())
    if distribution.is_released(version):
        inputs += sources.values()
    if not distribution.IS_KUBEADM:
        inputs += [PROJECT / "Sources/Host/Distributions", *sources.values(), *own]
    kind = "kubernetes" if distribution.IS_KUBEADM else distribution.NAME
    kind += "" if runtime else "-without-runtime"
    return Kubernetes(*_build(kind, version, prepare, inputs, distribution.values(version)))


def _build(kind: str, version: str, prepare, inputs: list, values: str = "", builder: Path = CORBEL) -> tuple:
    """Returns the fields of an `Image`, with more `values` in its pack.

    `prepare` fills a temporary directory, and returns the arguments of `corbel image`."""

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as scratch:
            built = json.loads(
                run(
                    builder,
                    "image",
                    *prepare(Path(scratch)),
                    "--version",
                    version,
                    "--no-push",
                    "--key",
                    signing_key(),
                    "--out",
                    directory / "image.img",
                    "--output",
                    "json",
                )
            )
        (directory / "shipped-pack.json").write_text(json.dumps(built["pack"]))
        built["pack"]["spec"]["values"] += values
        (directory / "pack.json").write_text(json.dumps(built["pack"]))
        (directory / "digest").write_text(built["image"].rpartition(":")[2])

    key = fingerprint(*BUILDER_INPUTS, *inputs, values, signing_key().with_suffix(".pub"))
    entry = cached(CACHE / kind / f"{version}_{key}", build, replaces=f"{version}_*")
    return version, entry / "image.img", (entry / "digest").read_text(), entry / "pack.json"


def agent() -> Path:
    program = Path(os.environ.get("CORBEL_AGENT") or PROJECT / ".build/debug/corbel-agent")
    if not program.is_file():
        raise LabError(f"there is no agent at {program}: run `make debug-programs`, or set CORBEL_AGENT to another one")
    return program


def write_programs(directory: Path) -> Path:
    """Fills a new directory like `bin` of a release, and returns it."""
    directory.mkdir(parents=True)
    for name, program in [("corbel", CORBEL), ("corbel-agent", agent())]:
        run("strip", "-o", directory / name, program)
    shutil.copy(programs.helm() / "helm", directory)
    return directory


def write_packages(directory: Path, release: Path, version: str):
    """Writes the Debian packages of the programs in `release`."""
    run(
        PROJECT / "packaging/build-deb",
        release,
        PROJECT / "LICENSE",
        version,
        directory,
        env=os.environ | {"DPKG_DEB_COMPRESSOR_TYPE": "none"},
    )


def _containerd_configuration() -> str:
    """Returns the product's configuration with one more option. Without it, pods that request protection from the OOM
    killer do not start on machines where root lacks CAP_SYS_RESOURCE, such as in a container."""
    file = BUILDER / "Assets/containerd-config.toml"
    section = '[plugins."io.containerd.grpc.v1.cri"]\n'
    text = file.read_text()
    if section not in text:
        raise LabError(f"{file} has no section {section.strip()}, to which the lab adds restrict_oom_score_adj")
    return "# corbel: keep\n" + text.replace(section, f"{section}  restrict_oom_score_adj = true\n")


def _replace(file: Path, text: str):
    """Writes a file that everybody may read, whatever the umask is."""
    run("install", "-D", "--mode=644", "/dev/stdin", file, input=text)
