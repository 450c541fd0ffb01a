"""Tries every Palette pack below a directory, such as a checkout of spectrocloud/pack-central. `make corpus` runs it.

Each pack gets a hub of its own. It is pushed, planned and applied with its default values, together with the packs
that it requires. A kube-apiserver then checks the objects of the revision, and they are compared with those of
`helm install`. Then both change a value, and the objects are compared with those of `helm upgrade`."""

import json
import os
import re
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml

from corbel_dev import control_plane
from corbel_dev.lab.shell import run

from . import helm_comparison
from .api_server import APIServer
from .helm_comparison import Release
from .project import Failure, Project, manifest, scratch_project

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
                pack
                for pack in corpus
                if pack.description["name"] == dependency["packName"]
                and dependency.get("type") == "required"
                and numbers(pack.description["version"]) >= numbers(dependency.get("minVersion") or "")
            ]
            found += sorted(suitable, key=lambda pack: numbers(pack.description["version"]))[:1]
        return found

    def releases(self) -> list[Release]:
        """Returns the pack's charts with the names and values that Palette gives them."""

        def expanded(macro: re.Match) -> str:
            return "example" if VARIABLE.search(macro[0]) else helm_comparison.UNKNOWN

        try:
            values = yaml.load(MACRO.sub(expanded, self.values), helm_comparison.Loader) or {}
        except yaml.YAMLError as error:
            raise Failure("values", str(error)[:200]) from None
        settings, pack, releases = values.get("pack") or {}, self.description["name"], []
        for path in self.description.get("charts") or []:
            with tarfile.open(self.directory / path) as archive:
                description = min((item for item in archive.getnames() if item.endswith("/Chart.yaml")), key=len)
                chart = yaml.safe_load(archive.extractfile(description))["name"]
            name = settings.get("releaseNameOverride") or {}
            name = name.get(chart) if isinstance(name, dict) else name
            releases.append(
                Release(
                    name or (pack if pack == chart else f"{pack}-{chart}")[:53].rstrip("-."),
                    settings.get("namespace") or "default",
                    self.directory / path,
                    (values.get("charts") or {}).get(chart) or {},
                    (pack, chart),
                )
            )
        return releases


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
        manifest("ClusterProfile", "corpus", profile),
        manifest("EdgeHost", "host", {}),
        manifest("EdgeCluster", "site", cluster),
    ]


def change(objects: list[dict], releases: list[Release]):
    """Gives each chart in the profile the value that its release gets in the upgrade."""
    profile = next(item for item in objects if item["kind"] == "ClusterProfile")
    for layer in profile["spec"]["layers"]:
        charts = {
            release.place[1]: {"global": helm_comparison.CHANGE}
            for release in releases
            if release.place[0] == layer["pack"]["name"]
        }
        if charts:
            layer["values"] = json.dumps({"charts": charts})


def attempt(packs: list[PalettePack], server: APIServer, kubernetes: str) -> tuple[str, str]:
    """Returns `ok` or the failure, for Helm and for Corbel."""
    releases, expected, upgraded = [], None, None
    try:
        releases = [release for pack in packs for release in pack.releases()]
        expected, upgraded = helm_comparison.deployed(releases) if releases else (None, None)
        helm = "ok" if releases else "no chart"
    except (Failure, OSError, tarfile.TarError) as failure:
        helm = str(failure)
    names = [pack.description["name"] for pack in packs]
    has_manifests = any(pack.description.get("kubeManifests") for pack in packs)
    stage = ""
    try:
        with scratch_project() as project:
            objects = push(packs, project, kubernetes)
            project.plan(objects)
            project.apply(objects)
            server.check(project.rendered("site"))
            if expected is None:
                return helm, "ok"
            helm_comparison.compare(releases, expected, project.rendered("site", names), kubernetes, has_manifests)
            if isinstance(upgraded, Failure):
                return helm, f"ok; not compared with {upgraded}"
            stage = "in the upgrade, "
            change(objects, releases)
            project.update(objects)
            changed = [release.changed() for release in releases]
            helm_comparison.compare(changed, upgraded, project.rendered("site", names), kubernetes, has_manifests)
    except Failure as failure:
        return helm, f"{stage}{failure}"
    return helm, "ok"


def test_packs():
    directory = Path(os.environ["PACKS"]).resolve()
    corpus = [PalettePack(path.parent) for path in sorted(directory.rglob("pack.json"))]
    selected = [pack for pack in corpus if re.search(os.environ.get("ONLY", ""), pack.directory.name)]
    assert selected, f"{directory} has no such pack"
    kubernetes = run(control_plane.PROGRAMS / "kube-apiserver", "--version").split()[1].removeprefix("v")

    with control_plane.running(controllers=[]) as plane, ThreadPoolExecutor(WORKERS) as workers:
        server = APIServer(plane)

        def report(pack: PalettePack) -> tuple[str, str]:
            helm, corbel = attempt([*pack.requirements(corpus), pack], server, kubernetes)
            print(f"{pack.directory.name}\n  Helm:   {helm}\n  Corbel: {corbel}\n", end="", flush=True)
            return helm, corbel

        results = list(workers.map(report, selected))

    of_installed = [corbel for helm, corbel in results if helm == "ok"]
    for title, outcomes in (("all packs", [corbel for _, corbel in results]), ("that Helm installs", of_installed)):
        passed = sum(outcome.startswith("ok") for outcome in outcomes)
        print(f"{title}: {passed} of {len(outcomes)} pass ({passed / max(len(outcomes), 1):.1%})")
