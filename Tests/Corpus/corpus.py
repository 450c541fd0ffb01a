"""Tries every Palette pack below a directory, such as a checkout of spectrocloud/pack-central. `make corpus` runs it.

Each pack gets a hub of its own. It is pushed, planned and applied with its default values, together with the packs
that it requires. A kube-apiserver then checks the objects of the revision."""

import argparse
import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml

import control_plane
from api_server import APIServer
from project import Failure, Project, manifest, scratch_project

WORKERS = 2
MACRO = re.compile(r"\{\{-?\s*\.spectro\..*?\}\}")
VARIABLE = re.compile(r"\.spectro\.var\.(\w+)")


class PalettePack:
    def __init__(self, directory: Path):
        self.directory = directory
        self.description = json.loads((directory / "pack.json").read_text())
        self.values = (directory / "values.yaml").read_text() if (directory / "values.yaml").exists() else ""

    def requirements(self, corpus: list["PalettePack"]) -> list["PalettePack"]:
        """Returns the oldest suitable version of each required pack that the corpus has."""
        found = []
        for dependency in (self.description.get("constraints") or {}).get("dependencies") or []:
            suitable = [
                pack for pack in corpus
                if pack.description["name"] == dependency["packName"] and dependency.get("type") == "required"
                and numbers(pack.description["version"]) >= numbers(dependency.get("minVersion") or "")]
            found += sorted(suitable, key=lambda pack: numbers(pack.description["version"]))[:1]
        return found

    def renders_under_helm(self, kubernetes: str) -> bool:
        """Whether plain Helm renders all charts with the pack's values, in which macros are replaced by a word."""
        try:
            charts = (yaml.safe_load(MACRO.sub("example", self.values)) or {}).get("charts") or {}
        except yaml.YAMLError:
            return False
        for path in self.description.get("charts") or []:
            chart = self.directory / path
            name = max((name for name in charts if chart.name.startswith(name)), key=len, default=None)
            command = ["helm", "template", "release", chart, "--kube-version", kubernetes, "--values", "-"]
            values = yaml.safe_dump(charts.get(name) or {})
            if subprocess.run(command, input=values, text=True, capture_output=True).returncode != 0:
                return False
        return True


def numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


def push(packs: list[PalettePack], project: Project, kubernetes: str) -> list[dict]:
    """Pushes the packs, and returns the objects of a cluster that has them on top of empty base layers."""
    def layer(name: str, kind: str, version: str) -> dict:
        return {"name": name, "type": kind, "pack": {"name": name, "version": version}}

    layers = []
    for pack in packs:
        pushed = project.corbel("pack", "push", pack.directory)
        layers.append(layer(pushed["name"], pack.description["layer"], pushed["version"]))
    base = [layer("system", "os", "1.0.0"), layer("edge-k8s", "k8s", kubernetes), layer("network", "cni", "1.0.0")]
    base[0]["values"] = json.dumps({"options": {"system.uri": "corbel/system@sha256:" + "0" * 64}})
    base = [item for item in base if all(item["type"] != other["type"] for other in layers)]
    names = {name for pack in packs for name in VARIABLE.findall(pack.values)}
    variables = [{"name": name, "default": "example"} for name in sorted(names)]
    profile = {"type": "full", "version": "1.0.0", "variables": variables, "layers": base + layers}
    cluster = {
        "profiles": [{"name": "corpus", "version": "1.0.0"}],
        "network": {"controlPlaneEndpoint": {"host": "192.0.2.10"}},
        "pools": [{"name": "control-plane", "role": "control-plane", "hosts": ["host"]}],
    }
    return [
        *(manifest("Pack", item["name"], {**item["pack"], "layer": item["type"]}) for item in base),
        manifest("ClusterProfile", "corpus", profile), manifest("EdgeHost", "host", {}),
        manifest("EdgeCluster", "site", cluster)]


def failure_of(packs: list[PalettePack], server: APIServer, kubernetes: str) -> Failure | None:
    try:
        with scratch_project() as project:
            objects = push(packs, project, kubernetes)
            project.plan(objects)
            project.apply(objects)
            rendered = project.rendered("site")
        server.check(rendered)
    except Failure as failure:
        return failure
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packs", type=Path, help="the directory to search for packs")
    parser.add_argument("kubernetes", help="the version of the kube-apiserver")
    parser.add_argument("--only", default="", help="a regular expression for the directories of the packs to try")
    options = parser.parse_args()
    corpus = [PalettePack(path.parent) for path in sorted(options.packs.resolve().rglob("pack.json"))]
    selected = [pack for pack in corpus if re.search(options.only, pack.directory.name)]
    if not selected:
        parser.error(f"{options.packs} has no such pack")

    with control_plane.running(controllers=[]) as plane, ThreadPoolExecutor(WORKERS) as workers:
        server = APIServer(plane)

        def attempt(pack: PalettePack) -> tuple[bool, bool]:
            renders = pack.renders_under_helm(options.kubernetes)
            failure = failure_of([*pack.requirements(corpus), pack], server, options.kubernetes)
            print(f"{pack.directory.name:44}{'renders' if renders else 'fails':12}{failure or 'ok'}", flush=True)
            return renders, failure is None

        print(f"{'PACK':44}{'PLAIN HELM':12}CORBEL", flush=True)
        results = list(workers.map(attempt, selected))

    of_rendering = [passes for renders, passes in results if renders]
    for title, outcomes in (("all packs", [passes for _, passes in results]), ("that render under Helm", of_rendering)):
        share = sum(outcomes) / max(len(outcomes), 1)
        print(f"{title}: {sum(outcomes)} of {len(outcomes)} accepted ({share:.1%})")


if __name__ == "__main__":
    main()
