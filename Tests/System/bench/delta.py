"""Measures the downloads of Debian 12's pending updates and of a patch release of Kubernetes, by Corbel and by other
tools. Run it as root.

Usage: delta.py CORBEL AGENT"""

import json
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from corbel_dev.lab import programs
from corbel_dev.lab.shell import PROJECT

RELEASE = "bookworm"
UPDATES = [f"{RELEASE}-security", f"{RELEASE}-updates"]
KUBERNETES = ["1.34.0", "1.34.3"]
PACKAGE_LIST = PROJECT / "packaging/recipes/debian-packages"
# Those of the recipe `debian-12`, without the groups for storage products.
GROUPS = {"base", "kubernetes", "dns", "machine", "kernel"}


def run(*command) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout


def apt_sources(suites: list[str]) -> list[str]:
    """Returns the lines of sources.list with which this machine gets the suites."""
    lines = run("apt-get", "indextargets", "--format", "$(CODENAME) $(REPO_URI)", "Origin: Debian").splitlines()
    mirrors = dict(line.split() for line in lines)
    if missing := [suite for suite in suites if suite not in mirrors]:
        sys.exit(f"apt has no source for {', '.join(missing)}: add it, and run `apt-get update`")
    return [f"deb {mirrors[suite]} {suite} main" for suite in suites]


def versions(root: Path) -> set[str]:
    return set(run("dpkg-query", "--admindir", root / "var/lib/dpkg", "--show").splitlines())


def build(corbel: str, agent: Path, directory: Path, suites: list[str]) -> set[str]:
    """Writes `image`, and returns its packages with their versions."""
    root, image = directory / "root", directory / "image"
    directory.mkdir()
    rows = [line.split() for line in PACKAGE_LIST.read_text().splitlines() if line and not line.startswith("#")]
    included = ",".join(package for package, group in rows if group in GROUPS).replace("ARCH", "amd64")
    run("mmdebstrap", "--quiet", "--variant=minbase", f"--include={included}", RELEASE, root, *apt_sources(suites))
    packages = versions(root)
    run(
        corbel,
        "image",
        "build",
        "--from",
        root,
        "--name",
        "system",
        "--version",
        f"1.0.{len(suites)}",
        "--agent",
        agent,
        "--out",
        image,
        "--no-push",
    )
    return packages


def casync(old: Path, new: Path, suffix: str) -> int:
    """Returns the bytes of the new index, and of the compressed chunks that the old version lacks."""
    store = new.with_suffix(".castr")

    def make(source: Path) -> set[Path]:
        run("casync", "make", f"--store={store}", source.with_suffix(suffix), source)
        return set(store.glob("*/*.cacnk"))

    known = make(old)
    return sum(file.stat().st_size for file in [*make(new) - known, new.with_suffix(suffix)])


def patch_sizes(old: Path, new: Path) -> dict[str, int]:
    """Returns the sizes of the deltas between archives of two trees. Both tools get the memory for a whole archive."""
    for tree in (old, new):
        run("tar", "--create", "--sort=name", "--mtime=@0", "--file", tree.with_suffix(".tar"), "-C", tree, ".")
    before, after, patch = old.with_suffix(".tar"), new.with_suffix(".tar"), new.with_suffix(".patch")
    commands = {
        "zstd --patch-from": ["zstd", "-qf", "-19", "-T0", "--long=31", "--patch-from", before, after, "-o", patch],
        "xdelta3": [
            "xdelta3",
            "-ef",
            "-9",
            "-S",
            "lzma",
            "-B",
            min(before.stat().st_size, (1 << 31) - 1),
            "-s",
            before,
            after,
            patch,
        ],
    }
    sizes = {}
    for name, command in commands.items():
        run(*command)
        sizes[f"{name}, of the unpacked files"] = patch.stat().st_size
    return sizes


def compare(title: str, corbel: str, old: Path, new: Path):
    began = time.monotonic()
    diff = json.loads(run(corbel, "image", "diff", old / "image", new / "image", "-o", "json"))
    seconds = time.monotonic() - began
    for directory in (old, new):
        run("unsquashfs", "-quiet", "-no-progress", "-dest", directory / "tree", directory / "image")
    sizes = {
        "the whole image": diff["imageBytes"],
        "casync, of the unpacked files": casync(old / "tree", new / "tree", ".caidx"),
        "Corbel, with chunks alone": diff["chunkBytes"],
        **patch_sizes(old / "tree", new / "tree"),
        f"Corbel, with a patch that takes {seconds:.0f} s to compute": diff["downloadBytes"],
    }
    print(f"{title}\n\n| Download | MB | Corbel's, relative to it |\n|---|---:|---:|")
    for name, size in sizes.items():
        print(f"| {name} | {size / 1e6:.1f} | {diff['downloadBytes'] / size:.2f} |")
    print(flush=True)


def debian(corbel: str, program: str, scratch: Path):
    old, new, agent = scratch / "old", scratch / "new", scratch / "corbel-agent"
    # The agent is the same in both images, and its symbols would make the whole image look larger than it is.
    run("strip", "-o", agent, program)
    before = build(corbel, agent, old, [RELEASE])
    after = build(corbel, agent, new, [RELEASE, *UPDATES])
    if before == after:
        sys.exit(f"{RELEASE} has no pending updates, so there is nothing to measure")
    changed = sorted(line.split()[0] for line in after - before)
    compare(f"{len(changed)} of {len(after)} packages changed: {', '.join(changed)}", corbel, old, new)


def kubernetes(corbel: str, scratch: Path):
    for version in KUBERNETES:
        for source in [programs.kubernetes(version), programs.etcd()]:
            shutil.copytree(source, scratch / version / "programs", dirs_exist_ok=True)
        run(
            corbel,
            "image",
            "kubernetes",
            "--from",
            scratch / version / "programs",
            "--version",
            version,
            "--out",
            scratch / version / "image",
            "--no-push",
        )
    compare(
        f"Kubernetes {' to '.join(KUBERNETES)}, without container images",
        corbel,
        *(scratch / version for version in KUBERNETES),
    )


def main(corbel: str, program: str):
    with tempfile.TemporaryDirectory() as scratch:
        kubernetes(corbel, Path(scratch))
        debian(corbel, program, Path(scratch))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
