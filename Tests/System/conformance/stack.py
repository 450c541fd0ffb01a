"""The smallest cluster that a hub can plan, for tests of what plans say."""

import json
import os
import subprocess

from ..support import hub as serving

PINNED = "@sha256:" + 64 * "1"


def corbel(hub, *words, objects=()) -> subprocess.CompletedProcess:
    """Runs the CLI as the hub's administrator, with the objects on its standard input."""
    return subprocess.run(
        [serving.program(), *map(str, words)],
        env=os.environ | {"CORBEL_KUBECONFIG": str(hub.kubeconfig)},
        input="\n---\n".join(map(json.dumps, objects)),
        capture_output=True,
        text=True,
        timeout=600,
    )


def resource(kind: str, name: str, spec: dict) -> dict:
    return {"apiVersion": "corbel.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def pack(name: str, layer: str, values: dict, version: str = "1.0.0", **fields) -> dict:
    spec = {"name": name, "version": version, "layer": layer, "values": json.dumps(values)}
    return resource("Pack", f"{name}-{version}", spec | fields)


def packs(**kubernetes) -> list[dict]:
    """Returns the packs of the infrastructure, with further fields for that of Kubernetes."""
    return [
        pack("system", "os", {"options": {"system": {"uri": "example.com/system:1" + PINNED}}}),
        pack("edge-k8s", "k8s", {"metricsServer": {"enabled": False}}, "1.34.3", **kubernetes),
        pack("network", "cni", {}),
    ]


def layer(name: str, kind: str, pack_name: str, values: dict, version: str = "1.0.0") -> dict:
    return {"name": name, "type": kind, "pack": {"name": pack_name, "version": version}, "values": json.dumps(values)}


def cluster(config: dict = None, add_ons: list[dict] = None) -> list[dict]:
    """Returns the cluster `kiosk` and its profile, with `cluster.config` and further layers."""
    if add_ons is None:
        add_ons = []
    if config is None:
        config = {}
    layers = [
        layer("os", "os", "system", {}),
        layer("k8s", "k8s", "edge-k8s", {"cluster": {"config": config}}, "1.34.3"),
        layer("cni", "cni", "network", {}),
        *add_ons,
    ]
    return [
        resource(
            "ClusterProfile", "all-1.0.0", {"profileName": "all", "version": "1.0.0", "type": "full", "layers": layers}
        ),
        resource(
            "EdgeCluster",
            "kiosk",
            {
                "profiles": [{"name": "all", "version": "1.0.0"}],
                "pools": [{"name": "main", "role": "control-plane", "hosts": ["kiosk-1"]}],
            },
        ),
    ]
