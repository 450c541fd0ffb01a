"""Compares Corbel's objects with those that `helm install` and `helm upgrade` give a real kube-apiserver."""

import json
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from corbel_dev import control_plane

from .project import Failure

# Stands for a macro whose value only a hub knows. A string that contains it is not compared.
UNKNOWN = "unknown-macro"
# Corbel creates Namespaces itself, and Helm does not report the definitions in a chart's crds/.
UNREPORTED = ("Namespace", "CustomResourceDefinition")
CHANGE = {"corpusUpgrade": "1"}
Objects = dict[tuple[str, str], dict]


class Loader(yaml.CSafeLoader):
    """Reads a date and a lone `=` as strings, and `1e+06` as a number, as Kubernetes does."""


for tag in ("timestamp", "value"):
    Loader.add_constructor(f"tag:yaml.org,2002:{tag}", Loader.construct_scalar)
Loader.add_implicit_resolver("tag:yaml.org,2002:float", re.compile(r"^-?\d+e[-+]\d+$"), list("-0123456789"))


@dataclass
class Release:
    name: str
    namespace: str
    chart: Path
    values: dict
    #: The pack, and the name of the chart in its values.
    place: tuple[str, str]

    def changed(self) -> "Release":
        """Returns the release with one more value, without which Corbel would see nothing to upgrade."""
        return replace(self, values=self.values | {"global": (self.values.get("global") or {}) | CHANGE})

    def helm(self, command: str, *options) -> str:
        arguments = ["helm", command, self.name, self.chart, "--namespace", self.namespace, "--values", "-", *options]
        done = subprocess.run(arguments, input=json.dumps(self.values), text=True, capture_output=True)
        if done.returncode != 0:
            raise Failure(f"helm {command}", done.stderr.rpartition("Error: ")[2][:200])
        return done.stdout


def deployed(releases: list[Release]) -> tuple[Objects, Objects | Failure]:
    """Installs releases in order on an empty API server, and upgrades them.

    Returns their objects after each of the two, with the hooks other than tests. Hooks do not run, because the server
    has no nodes."""

    def deploy(releases: list[Release], *command: str) -> Objects:
        objects = {}
        for release in releases:
            result = json.loads(
                release.helm(
                    *command, "--kubeconfig", plane.kubeconfig, "--no-hooks", "--take-ownership", "--output", "json"
                )
            )
            hooks = [hook["manifest"] for hook in result.get("hooks") or [] if "test" not in hook["events"]]
            objects |= parsed("\n---\n".join([result.get("manifest", ""), *hooks]))
        return objects

    with control_plane.running(controllers=[]) as plane:
        installed = deploy(releases, "install", "--create-namespace")
        try:
            return installed, deploy([release.changed() for release in releases], "upgrade")
        except Failure as failure:
            return installed, failure


def parsed(text: str) -> Objects:
    documents = [item for item in yaml.load_all(text, Loader) if item]
    return by_name([item for document in documents for item in document.get("items", [document]) or []])


def by_name(objects: list[dict]) -> Objects:
    return {(item["kind"], item["metadata"].get("name", "")): item for item in objects}


def differences(expected, actual, path: tuple = ()) -> Iterator[tuple]:
    """Yields the paths at which two trees differ. A null is the same as a missing field."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        expected = {str(key): value for key, value in expected.items()}
        for key in sorted(expected.keys() | set(map(str, actual))):
            yield from differences(expected.get(key), actual.get(key), (*path, key))
    elif isinstance(expected, list) and isinstance(actual, list) and len(expected) == len(actual):
        for index, pair in enumerate(zip(expected, actual)):
            yield from differences(*pair, (*path, index))
    elif expected != actual and UNKNOWN not in str(expected):
        yield path


def is_intended(kind: str, path: tuple) -> bool:
    """Whether docs/reference/profiles.md describes the difference."""
    if kind == "CustomResourceDefinition":
        return path[-1] == "description"
    return path == ("metadata", "namespace") or kind == "Namespace" and path[0] == "metadata"


def compare(releases: list[Release], expected: Objects, rendered: list[dict], kubernetes: str, has_manifests: bool):
    """Raises a Failure unless Corbel's objects are Helm's, apart from what the charts generate anew in each run."""
    runs = [
        parsed("\n---\n".join(release.helm("template", "--kube-version", kubernetes) for release in releases))
        for _ in range(2)
    ]
    actual, found = by_name(rendered), []
    # A name that only one run has is random.
    random_kinds = {kind for kind, _ in runs[0].keys() ^ runs[1].keys()}
    for (kind, name), item in expected.items():
        if (kind, name) in actual:
            generated = set(differences(runs[0].get((kind, name)), runs[1].get((kind, name))))
            found += [
                f"{kind} {name} differs in {'.'.join(map(str, path))}"
                for path in differences(item, actual[kind, name])
                if path not in generated and not is_intended(kind, path)
            ]
        elif kind not in random_kinds and UNKNOWN not in name:
            found.append(f"{kind} {name} is missing")
    if not has_manifests:
        found += [
            f"Helm has no {kind} {name}"
            for kind, name in sorted(actual.keys() - expected.keys())
            if kind not in (*UNREPORTED, *random_kinds)
        ]
    if found:
        raise Failure("comparison", found[0] + (f" (and {len(found) - 1} more)" if found[1:] else ""))
