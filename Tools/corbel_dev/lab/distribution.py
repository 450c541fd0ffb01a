"""The distribution of the lab's cluster: kubeadm, unless `make e2e DISTRIBUTION=NAME BINARY=PATH` names another."""

import functools
import json
import os
import re
import shutil
from pathlib import Path

from . import programs
from .shell import LabError, run

NAME = os.environ.get("CORBEL_DISTRIBUTION") or "kubeadm"
IS_KUBEADM = NAME == "kubeadm"
PACK = "edge-k8s" if IS_KUBEADM else f"edge-{NAME}"
KUBEADM_VALUES = Path(__file__).with_name("kubernetes-values.yaml")
# The settings of that file, as arguments.
ARGUMENTS = {
    "kubelet": {
        "fail-swap-on": "false",
        "image-gc-high-threshold": "100",
        "eviction-hard": "memory.available<100Mi,nodefs.available<200Mi,imagefs.available<200Mi",
    },
    "kube-proxy": {"conntrack-max-per-core": "0"},
}
WITHOUT_PREFLIGHT = "".join(f"    {step}Configuration: {{skipPhases: [preflight]}}\n" for step in ["init", "join"])


@functools.cache
def version() -> str:
    """Returns the cluster's first version of Kubernetes."""
    if IS_KUBEADM:
        return programs.KUBERNETES
    is_snap = NAME == "canonical"
    text = run("unsquashfs", "-cat", _binary(), "meta/snap.yaml") if is_snap else run(_binary(), "--version")
    if not (found := re.search(r"version:? v(\d+\.\d+\.\d+)", text)):
        raise LabError(f"{_binary()} names no version of Kubernetes: is it {NAME}?")
    return found[1]


def sources(kubernetes: str) -> dict[str, Path]:
    """Returns the files for `corbel image kubernetes --from`, by their names."""
    if NAME == "canonical":
        return {"k8s.snap": _binary(), "pebble": _existing(_binary().with_name("pebble"))}
    files = {name: programs.etcd() / name for name in ["etcd", "etcdctl", "etcdutl"]}
    if not IS_KUBEADM:
        return files | {NAME: _binary(), "kubectl": programs.kubernetes() / "kubectl"}
    if _needs_crictl(kubernetes) and (crictl := shutil.which("crictl")):
        files["crictl"] = Path(crictl)
    return files | {name: programs.kubernetes(kubernetes) / name for name in ["kubeadm", "kubectl", "kubelet"]}


def archives() -> list[Path]:
    """Returns the distribution's own container images. The lab has no route to a registry."""
    if IS_KUBEADM:
        return []
    if not (found := sorted(_binary().parent.glob("*.tar"))):
        raise LabError(f"put the container images of {NAME} into {_binary().parent}, as uncompressed archives (*.tar)")
    return found


def values(kubernetes: str) -> str:
    """Returns what the lab adds to the values of the pack."""
    if IS_KUBEADM:
        own = KUBEADM_VALUES.read_text().replace("imageTag: 3.5.16-0", f"imageTag: {programs.etcd_version()}-0")
        if not _needs_crictl(kubernetes) or shutil.which("crictl"):
            return own
        print(f"         there is no crictl, so kubeadm {kubernetes} skips its preflight checks", flush=True)
        return own.replace("  config:\n", "  config:\n" + WITHOUT_PREFLIGHT, 1)
    config = {}
    for component, flags in ARGUMENTS.items():
        if NAME == "canonical":
            config[f"extra-node-{component}-args"] = {f"--{flag}": value for flag, value in flags.items()}
        else:
            config[f"{component}-arg"] = [f"{flag}={value}" for flag, value in flags.items()]
    return f"metricsServer: {{enabled: false}}\ncluster:\n  config: {json.dumps(config)}\n"


def pack() -> dict:
    """Returns the pack of the Kubernetes layer."""
    return {"name": PACK, "version": version()}


def _needs_crictl(kubernetes: str) -> bool:
    return int(kubernetes.split(".")[1]) < 31


def _binary() -> Path:
    return _existing(Path(os.environ.get("CORBEL_BINARY") or "BINARY=PATH"))


def _existing(file: Path) -> Path:
    if not file.is_file():
        raise LabError(f"DISTRIBUTION={NAME} needs the file {file}: see docs/development/lab.md")
    return file.absolute()
