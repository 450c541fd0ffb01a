"""Brings packaging/versions.json up to date with upstream's releases. `make versions` calls it."""

import argparse
import hashlib
import re
import sys
import tempfile
from datetime import date
from pathlib import Path

from .lab import programs
from .lab.cache import sha256
from .lab.shell import ARCHITECTURE, PROJECT, LabError, run
from .versions import Versions

ARCHITECTURES = ["amd64", "arm64"]
# These cannot read the versions, so the tool writes them there.
REPEATING_FILES = [
    "docs/how-to/*.md",
    "docs/reference/profiles.md",
    "packaging/appliance/profile.yaml",
    "Sources/Cluster/Profiles/Composition/MetricsServer.swift",
]


def refresh(versions: Versions, today: date):
    """Raises each component to the last patch of its series. Another series is a maintainer's decision."""
    for name, component in versions.defaults.items():
        if "repository" in component:
            print(f"{name}: {advance(component, _tags(component), today)}")
    with tempfile.TemporaryDirectory() as scratch:
        kubeadm = Path(scratch, "kubeadm")
        programs.download_verified(versions.files("kubernetes", ARCHITECTURE)["kubeadm"], kubeadm)
        kubeadm.chmod(0o700)
        images = run(kubeadm, "config", "images", "list", "--kubernetes-version", versions.version("kubernetes"))
    for component in versions.defaults.values():
        if image := component.get("kubeadmImage"):
            component["version"] = re.search(rf"/{image}:v?([\d.]+)", images)[1]


def _tags(component: dict) -> str:
    return run("git", "ls-remote", "--tags", "--refs", f"https://github.com/{component['repository']}")


def advance(component: dict, tags: str, today: date) -> str:
    """Changes a component according to the output of `git ls-remote`, and returns a summary."""
    prefix = re.escape(component.get("tagPrefix", "v"))
    releases = sorted(re.findall(rf"refs/tags/{prefix}(\d+\.\d+\.\d+)$", tags, re.MULTILINE), key=_numbers)
    if component["version"] not in releases:
        raise LabError(f"{component['repository']} has no release {component['version']}")
    series = _numbers(component["version"])[:2]
    component["version"] = [release for release in releases if _numbers(release)[:2] == series][-1]
    newer = {_numbers(release)[:2] for release in releases if _numbers(release)[:2] > series}
    if len(newer) >= component.get("supportedSeries", sys.maxsize):
        component.setdefault("endOfLife", today.isoformat())
    return component["version"] + (f"; a newer series has {releases[-1]}" if newer else "")


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


def record(versions: Versions):
    """Adds the missing digests, and drops those that nothing uses."""
    known = versions.digests
    versions.digests = {}
    for name, component in versions.defaults.items():
        print(f"recording the digests of {name}", flush=True)
        for url in [url for architecture in ARCHITECTURES for url in versions.files(name, architecture).values()]:
            versions.digests[url] = known.get(url) or _file_digest(url, versions.checksum_url(name, url))
        references = versions.images(name)
        if chart := versions.chart(name):
            references += [chart] if "images" in component else [chart, *programs.chart_images(f"oci://{chart}")]
        for reference in references:
            versions.digests[reference] = known.get(reference) or _manifest_digest(reference)


def _file_digest(url: str, checksums: str) -> str:
    with tempfile.NamedTemporaryFile() as file:
        programs.download_verified(url, Path(file.name), checksums)
        return f"sha256:{sha256(Path(file.name))}"


def _manifest_digest(reference: str) -> str:
    return "sha256:" + hashlib.sha256(run("skopeo", "inspect", "--raw", f"docker://{reference}").encode()).hexdigest()


def unsupported(versions: Versions, today: date) -> list[str]:
    """Returns a sentence for each default that is past its end of life."""
    return [
        f"{name} {component['version']} reached its end of life on {end}"
        for name, component in versions.defaults.items()
        if (end := component.get("endOfLife")) and date.fromisoformat(end) <= today
    ]


def outdated_files(versions: Versions) -> dict[Path, str]:
    """Returns the new text of each file that repeats a default version, and has another one."""
    patterns = {
        "kubernetes": r"(\{name: edge-k8s, version: |control-plane +\w+ +v)",
        "busybox": r"(library/busybox:)",
        "flannel": r"(\{name: flannel, version: v)",
        "metrics-server": r"(metrics-server/metrics-server:v)",
    }
    outdated = {}
    for file in [file for pattern in REPEATING_FILES for file in PROJECT.glob(pattern)]:
        text = file.read_text()
        for name, pattern in patterns.items():
            text = re.sub(rf"{pattern}[\d.]+", rf"\g<1>{versions.version(name)}", text)
        if text != file.read_text():
            outdated[file] = text
    return outdated


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["refresh", "record", "check"])
    action = parser.parse_args().action
    versions = Versions()
    if action == "check":
        for component in versions.defaults.values():
            if "supportedSeries" in component:
                advance(component, _tags(component), date.today())
        if problems := unsupported(versions, date.today()):
            raise LabError("; ".join(problems) + ". Choose a supported series in packaging/versions.json")
        return
    if action == "refresh":
        refresh(versions, date.today())
        # The tag of Debian's image moves with each of its builds.
        for image in versions.images("debian"):
            versions.digests.pop(image, None)
    record(versions)
    versions.write()
    for file, text in outdated_files(versions).items():
        file.write_text(text)


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"error: {error}")
