"""The distribution of the lab's cluster: kubeadm, unless `make e2e DISTRIBUTION=NAME BINARY=PATH` names another."""

import copy
import functools
import json
import os
import re
import shutil
from pathlib import Path

from . import programs, releases
from .shell import LabError, run

NAME = os.environ.get("CORBEL_DISTRIBUTION") or "kubeadm"
IS_KUBEADM = NAME == "kubeadm"
PACK = "edge-k8s" if IS_KUBEADM else f"edge-{NAME}"
# The settings for hosts that share one machine.
SHARED_MACHINE = {
    "kubeletConfiguration": {
        # Hosts see the swap and the disk of the machine, which they neither own nor can free.
        "failSwapOn": False,
        "imageGCHighThresholdPercent": 100,
        "evictionHard": {"memory.available": "100Mi", "nodefs.available": "200Mi", "imagefs.available": "200Mi"},
    },
    # Only the machine's own network namespace can change the size of the conntrack table.
    "kubeProxyConfiguration": {"conntrack": {"maxPerCore": 0}},
}
# The same, as arguments.
ARGUMENTS = {
    "kubelet": {
        "fail-swap-on": "false",
        "image-gc-high-threshold": "100",
        "eviction-hard": "memory.available<100Mi,nodefs.available<200Mi,imagefs.available<200Mi",
    },
    "kube-proxy": {"conntrack-max-per-core": "0"},
}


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
    etcd = releases.etcd(kubernetes) if is_released(kubernetes) else programs.etcd()
    files = {name: etcd / name for name in ["etcd", "etcdctl", "etcdutl"]}
    if not IS_KUBEADM:
        return files | {NAME: _binary(), "kubectl": programs.kubernetes() / "kubectl"}
    if _needs_crictl(kubernetes) and (crictl := shutil.which("crictl")):
        files["crictl"] = Path(crictl)
    return files | {name: programs.kubernetes(kubernetes) / name for name in ["kubeadm", "kubectl", "kubelet"]}


def runtime(kubernetes: str) -> dict[str, Path]:
    """Returns containerd and runc, by the names of their programs."""
    if not is_released(kubernetes):
        return {name: programs.runtime() / name for name in programs.RUNTIME_PROGRAMS}
    return {name: releases.component(name.partition("-")[0]) / name for name in programs.RUNTIME_PROGRAMS}


def is_released(kubernetes: str) -> bool:
    """Returns whether a cluster of this version consists of upstream's releases, and not of packages."""
    return IS_KUBEADM and not programs.is_packaged(kubernetes)


def archives() -> list[Path]:
    """Returns the distribution's own container images. The lab has no route to a registry."""
    if IS_KUBEADM:
        return []
    if not (found := sorted(_binary().parent.glob("*.tar"))):
        raise LabError(f"put the container images of {NAME} into {_binary().parent}, as uncompressed archives (*.tar)")
    return found


def values(kubernetes: str) -> str:
    """Returns what the lab adds to the values of the pack. Debian and conda-forge have no metrics-server."""
    config = _kubeadm_config(kubernetes) if IS_KUBEADM else _arguments()
    return f"metricsServer: {{enabled: false}}\ncluster:\n  config: {json.dumps(config)}\n"


def _kubeadm_config(kubernetes: str) -> dict:
    config = copy.deepcopy(SHARED_MACHINE)
    if is_released(kubernetes):
        config["clusterConfiguration"] = releases.cluster_configuration()
        # The machine may have cgroup v1, which Kubernetes refuses by default since 1.35.
        config["kubeletConfiguration"]["failCgroupV1"] = False
        ignoring = {"nodeRegistration": {"ignorePreflightErrors": ["SystemVerification"]}}
        return config | {"initConfiguration": ignoring, "joinConfiguration": ignoring}
    config["clusterConfiguration"] = {"etcd": {"local": {"imageTag": f"{programs.etcd_version()}-0"}}}
    if _needs_crictl(kubernetes) and not shutil.which("crictl"):
        print(f"         there is no crictl, so kubeadm {kubernetes} skips its preflight checks", flush=True)
        config |= {f"{step}Configuration": {"skipPhases": ["preflight"]} for step in ["init", "join"]}
    return config


def _arguments() -> dict:
    config = {}
    for component, flags in ARGUMENTS.items():
        if NAME == "canonical":
            config[f"extra-node-{component}-args"] = {f"--{flag}": value for flag, value in flags.items()}
        else:
            config[f"{component}-arg"] = [f"{flag}={value}" for flag, value in flags.items()]
    return config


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
