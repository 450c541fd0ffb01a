"""The profiles and the cluster of examples/, with the changes of overrides.yaml."""

import functools
import json
import os
import textwrap
from pathlib import Path

from corbel_dev.lab import distribution
from corbel_dev.lab.api import kubectl
from corbel_dev.lab.lab import FIRST_VERSION, resource
from corbel_dev.lab.shell import PROJECT

EXAMPLES = PROJECT / "examples"
FILES = Path(__file__).parent


def infrastructure(version: str) -> dict:
    """Returns a version of the infra profile, which has the OS image of the same version."""
    packs = {"os": {"name": "system", "version": version}, "k8s": distribution.pack()}
    spec = _example("infrastructure")
    layers = [layer | {"pack": packs.get(layer["type"], layer["pack"])} for layer in spec["layers"]]
    return resource(
        "ClusterProfile",
        f"infrastructure-{version}",
        spec | {"profileName": "infrastructure", "version": version, "layers": layers},
    )


def add_ons() -> list[dict]:
    examples = [resource("ClusterProfile", name, _example(name)) for name in ["core-add-ons", "traefik"]]
    return [*examples, *read(FILES / "shop.yaml")]


def cluster(version: str = FIRST_VERSION, **values: dict) -> dict:
    """Returns the EdgeCluster with a version of the infra profile. Each keyword has further values for a layer."""
    values = merged(_overrides()["values"], values)
    references = [
        {
            "name": profile["spec"].get("profileName", profile["metadata"]["name"]),
            "version": profile["spec"]["version"],
            "layers": [
                {"name": layer["name"], "values": json.dumps(values[layer["name"]])}
                for layer in profile["spec"]["layers"]
                if layer["name"] in values
            ],
        }
        for profile in [infrastructure(version), *add_ons()]
    ]
    return merged(read(EXAMPLES / "site.yaml")[0], {"spec": {"profiles": references}})


def merged(base, changes):
    """Merges mappings, and replaces everything else."""
    if not (isinstance(base, dict) and isinstance(changes, dict)):
        return changes
    return base | {key: merged(base.get(key), value) for key, value in changes.items()}


@functools.cache
def read(file: Path) -> list[dict]:
    """Returns the documents of a YAML file. kubectl parses them, since the lab uses only Python's standard library."""
    items = "".join(f"-\n{textwrap.indent(text, '  ')}\n" for text in file.read_text().split("\n---\n"))
    parsed = kubectl(
        Path(os.devnull),
        "label",
        "--local",
        "--filename=-",
        "--output=json",
        "parsed=true",
        input=f"apiVersion: v1\nkind: File\nmetadata: {{name: file}}\ndocuments:\n{items}",
    )
    return json.loads(parsed)["documents"]


def _overrides() -> dict:
    return read(FILES / "overrides.yaml")[0]


def _example(name: str) -> dict:
    spec = read(EXAMPLES / f"profiles/{name}.yaml")[0]["spec"]
    layers = {layer["name"]: layer for layer in spec["layers"] if layer["name"] not in _overrides()["omitted"]}
    for layer, pack in _overrides()["replaced"].items():
        if layer in layers:
            layers[layer] = {"name": layer, "type": layers[layer]["type"], "pack": pack}
    return spec | {"layers": list(layers.values())}
