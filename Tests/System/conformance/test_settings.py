"""The plan and Kubernetes' own programs get the same settings, and their verdicts are compared."""

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from corbel_dev import control_plane

from . import stack
from .settings_cases import DOCUMENTS, FLAGS

RELEASE = (control_plane.PROGRAMS / "kube-apiserver").resolve().parent
KEYS = {"kube-apiserver": "apiServer", "kube-controller-manager": "controllerManager", "kube-scheduler": "scheduler"}
TYPES = {
    "clusterConfiguration": ("kubeadm.k8s.io/v1beta4", "ClusterConfiguration"),
    "initConfiguration": ("kubeadm.k8s.io/v1beta4", "InitConfiguration"),
    "kubeletConfiguration": ("kubelet.config.k8s.io/v1beta1", "KubeletConfiguration"),
    "kubeProxyConfiguration": ("kubeproxy.config.k8s.io/v1alpha1", "KubeProxyConfiguration"),
}
# The share of the refused settings that the plan has to catch.
AIM = 0.95


@pytest.fixture(scope="module")
def recorded(hub, tmp_path_factory) -> str:
    """What `corbel image kubernetes` records about the programs."""
    source = tmp_path_factory.mktemp("release")
    for program in [*RELEASE.glob("kube*"), *control_plane.PROGRAMS.glob("etcd*")]:
        shutil.copy(program, source)
    built = stack.corbel(
        hub,
        "image",
        "kubernetes",
        "--from",
        source,
        "--version",
        "1.34.3",
        "--no-push",
        "--out",
        source / "kubernetes.img",
        "--output",
        "json",
    )
    assert built.returncode == 0, built.stderr
    shutil.rmtree(source)
    return json.loads(built.stdout)["pack"]["spec"]["programSchema"]


def test_the_plan_refuses_what_kubernetes_refuses(own_hub, recorded, tmp_path):
    assert stack.corbel(own_hub, "apply", "-f", "-", objects=stack.packs(programSchema=recorded)).returncode == 0
    cases = [
        (target, line.strip()) for target, lines in (FLAGS | DOCUMENTS).items() for line in lines.strip().split("\n")
    ]

    def verdicts(numbered: tuple[int, tuple[str, str]]) -> tuple[str, str]:
        number, (target, line) = numbered
        (directory := tmp_path / str(number)).mkdir()
        return plan(own_hub, target, line), refusal(target, line, directory, plane)

    with control_plane.running([]) as plane, ThreadPoolExecutor(3) as pool:
        results = dict(zip(cases, pool.map(verdicts, enumerate(cases))))
    wrong = {case: planned for case, (planned, real) in results.items() if planned and not real}
    refused = {case: real for case, (_, real) in results.items() if real}
    missed = {case: real for case, real in refused.items() if not results[case][0]}
    print(f"{len(cases)} cases; Kubernetes refuses {len(refused)}, and the plan all but these {len(missed)}:")
    print("\n".join(f"  {target} {line}: {real[-120:]}" for (target, line), real in missed.items()))
    assert len(cases) >= 200 and len(cases) / 4 < len(refused) < len(cases) * 3 / 4
    assert not wrong
    assert len(missed) <= (1 - AIM) * len(refused)


def plan(hub, target: str, line: str) -> str:
    """Returns the plan's objection to a case. A field that the programs ignore gets a warning, which counts too."""
    if target in DOCUMENTS:
        config = {target: yaml.safe_load(line)}
    else:
        flags = dict(flag.split("=", 1) for flag in line.split())
        config = (
            {"joinConfiguration": {"nodeRegistration": {"kubeletExtraArgs": flags}}}
            if target == "kubelet"
            else {"clusterConfiguration": {KEYS[target]: {"extraArgs": flags}}}
        )
    result = stack.corbel(hub, "plan", "-f", "-", objects=stack.cluster(config))
    assert result.returncode in (1, 2), result.stderr
    return result.stderr if result.returncode == 1 else "ignored" if "has no such field" in result.stdout else ""


def refusal(target: str, line: str, directory: Path, plane) -> str:
    """Returns the error with which a real program refuses a case; empty if it starts."""
    if target in KEYS:
        return start(
            [RELEASE / target, *server_flags(target, directory, plane), *(f"--{flag}" for flag in line.split())],
            "Serving securely",
            plane.directory,
        )
    document = yaml.safe_load(line) if target in DOCUMENTS else {}
    if target != "kubelet" and (error := validate(target, document, directory)):
        return error
    if not target.startswith("kubelet"):
        return ""
    standalone = {
        "authentication": {"webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        "containerRuntimeEndpoint": f"unix://{directory}/absent",
    }
    (directory / "kubelet.json").write_text(json.dumps(typed("kubeletConfiguration", standalone | document)))
    flags = [f"--{flag}" for flag in line.split()] if target == "kubelet" else []
    # Without a container runtime, kubelet gets no further, and changes nothing on this machine.
    return start(
        [RELEASE / "kubelet", "--config=kubelet.json", f"--root-dir={directory}", f"--cert-dir={directory}", *flags],
        "validate service connection",
        directory,
    )


def typed(key: str, document: dict) -> dict:
    return dict(zip(["apiVersion", "kind"], TYPES[key])) | document


def validate(key: str, document: dict, directory: Path) -> str:
    documents = {
        "initConfiguration": {"localAPIEndpoint": {"advertiseAddress": "192.0.2.1"}},
        "clusterConfiguration": {"kubernetesVersion": "v1.34.3"},
    }
    documents[key] = documents.get(key, {}) | document
    (directory / "kubeadm.yaml").write_text("\n---\n".join(json.dumps(typed(*entry)) for entry in documents.items()))
    result = subprocess.run(
        [RELEASE / "kubeadm", "config", "validate", "--config", directory / "kubeadm.yaml"],
        capture_output=True,
        text=True,
        timeout=60,
    )
    return result.stderr if result.returncode or "unknown field" in result.stderr else ""


def server_flags(program: str, directory: Path, plane) -> list[str]:
    """Returns what a program needs to start beside the running control plane."""
    own = [f"--secure-port={plane.reserve_port()}", "--tls-cert-file=server.crt", "--tls-private-key-file=server.key"]
    if program == "kube-apiserver":
        return (
            [flag for flag in plane.api_server_flags if "authorization-mode" not in flag]
            + own
            + [f"--etcd-prefix=/{directory.name}"]
        )
    return own + ["--bind-address=127.0.0.1", "--kubeconfig=admin.kubeconfig"]


def start(command: list, sign_of_success: str, directory: Path) -> str:
    """Runs a program until it prints a text. Returns its last line if it exits before."""
    with subprocess.Popen(
        ["timeout", "120", *command], cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as process:
        last = ""
        for line in process.stderr:
            if sign_of_success in line:
                subprocess.run(["pkill", "-KILL", "-P", str(process.pid)])
                return ""
            last = line.strip() or last
    assert process.returncode not in (0, 124), last
    return last or "exited"
