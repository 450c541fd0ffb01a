"""Builds the operating systems of the lab's hosts with packaging/make-slot-image, and caches them."""

import functools
import os
import tempfile
from dataclasses import dataclass
from pathlib import Path

from . import containers, programs
from .cache import CACHE, cached, fingerprint, sha256
from .programs import KUBERNETES
from .shell import PROJECT, LabError, run

# What this module, `containers` and `programs` need on the machine.
DEBIAN_PACKAGES = [
    "binutils", "ca-certificates", "debian-archive-keyring", "gcc", "libc6-dev", "mmdebstrap", "squashfs-tools",
    "systemd",
]
PACKAGING = PROJECT / "packaging"
PACKAGING_INPUTS = [PACKAGING / name for name in ["make-slot-image", "image", "corbel-agent.service"]]
LAB_FILES = Path(__file__).with_name("system")
# The hosts run on this machine's kernel, without a boot loader, and the lab enters them without SSH.
OPTIONS = ["--kernel", "none", "--compression", "lz4", "--without", "openssh-server"]
CONTAINERD_CONFIGURATION = "etc/containerd/config.toml"
BROKEN_KUBELET = '[Service]\nEnvironment="KUBELET_EXTRA_ARGS=--no-such-flag"\n'


@dataclass(frozen=True)
class System:
    """An operating system for a host's slot."""

    version: str
    kubernetes: str
    # A squashfs file system, and its SHA-256 digest in hexadecimal.
    image: Path
    digest: str
    # The Pack `system` of this version, as YAML.
    pack: Path


def system(version: str, kubernetes: str = KUBERNETES, broken: bool = False) -> System:
    """Returns a system with the current agent, and builds it if any of its inputs has changed.

    In a `broken` system, kubelet does not start. A new build deletes the previous one of the same version."""
    return _system(version, kubernetes, broken)


# A lab keeps the system that it started with, even if the agent is rebuilt meanwhile.
@functools.cache
def _system(version: str, kubernetes: str, broken: bool) -> System:
    agent = _agent()
    binaries = [programs.kubernetes(kubernetes) / name for name in ["kubeadm", "kubectl", "kubelet"]]
    binaries += [programs.etcd() / name for name in ["etcdctl", "etcdutl"]]
    archives = containers.archives(kubernetes)

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as name:
            scratch = Path(name)
            run("strip", "-o", scratch / "corbel-agent", agent)
            _write_files(scratch / "files", binaries, broken)
            (scratch / "images").mkdir()
            for archive in archives:
                os.link(archive, scratch / "images" / f"{archive.parent.name}.tar")
            run(PACKAGING / "make-slot-image", directory / "system.img", "--version", version, *OPTIONS,
                "--agent", scratch / "corbel-agent", "--cache", CACHE / "debian-roots",
                "--files", LAB_FILES, "--files", scratch / "files", "--images", scratch / "images")
        (directory / "digest").write_text(sha256(directory / "system.img"))

    # The names of the archives' directories cover the programs too.
    key = fingerprint(Path(__file__), LAB_FILES, *PACKAGING_INPUTS, agent, f"broken={broken}",
                      *[archive.parent.name for archive in archives])
    entry = cached(CACHE / "systems" / f"{version}_{key}", build, replaces=f"{version}_*")
    return System(version, kubernetes, entry / "system.img", (entry / "digest").read_text(), next(entry.glob("*.yaml")))


def _agent() -> Path:
    agent = Path(os.environ.get("CORBEL_AGENT") or PROJECT / ".build/debug/corbel-agent")
    if not agent.is_file():
        raise LabError(f"there is no agent at {agent}: run `swift build`, or set CORBEL_AGENT to another one")
    return agent


def _write_files(root: Path, binaries: list[Path], broken: bool):
    """Writes the files of the system that are not in `LAB_FILES`."""
    (root / "usr/bin").mkdir(parents=True)
    for binary in binaries:
        os.link(binary, root / "usr/bin" / binary.name)
    _write(root / CONTAINERD_CONFIGURATION, _containerd_configuration())
    if broken:
        _write(root / "usr/lib/systemd/system/kubelet.service.d/20-broken.conf", BROKEN_KUBELET)


def _containerd_configuration() -> str:
    """Returns the product's configuration with one more option. Without it, pods that request protection from the OOM
    killer do not start on machines where root lacks CAP_SYS_RESOURCE, such as in a container."""
    file = PACKAGING / "image/system" / CONTAINERD_CONFIGURATION
    section = '[plugins."io.containerd.grpc.v1.cri"]\n'
    text = file.read_text()
    if section not in text:
        raise LabError(f"{file} has no section {section.strip()}, to which the lab adds restrict_oom_score_adj")
    return text.replace(section, f"{section}  restrict_oom_score_adj = true\n")


def _write(file: Path, text: str):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
