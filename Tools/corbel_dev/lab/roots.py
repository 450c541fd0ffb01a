"""Installs the Debian recipes of packaging/recipes with mmdebstrap, which needs no container engine, and caches them.

A cached root gets no security updates until you delete it."""

import argparse
import fcntl
import hashlib
import json
import platform
import re
import sys
from pathlib import Path

from .cache import CACHE
from .shell import ARCHITECTURE, PROJECT, LabError, run

RECIPES = PROJECT / "packaging/recipes"
# The earliest Debian on which programs run that were built on this machine. Debian 12 has glibc 2.36.
SUITE = "bookworm" if int(platform.libc_ver()[1].split(".")[1]) <= 36 else "trixie"
# The suites and the groups of packages of the roots that only tests use. The lab's hosts run on this machine's kernel,
# and the lab enters them without SSH.
TEST_RECIPES = {
    "lab": (SUITE, "base|kubernetes|san"),
    "hub": ("trixie", "base"),
    "machines": (SUITE, "base|machine|kernel|secure-boot"),
    "neighbour": (SUITE, "base|machine|kernel|netboot"),
    "server-12": ("bookworm", "base|machine|kernel|san"),
    "server-13": ("trixie", "base|machine|kernel|san"),
}
# Documentation that nobody reads on a host.
EXCLUDED = ["/usr/share/doc/*", "/usr/share/man/*", "/usr/share/locale/*", "/usr/share/info/*"]
APT_SOURCES = """Types: deb
URIs: http://deb.debian.org/debian
Suites: {suite}
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
"""


def root(recipe: str) -> Path:
    """Returns the root tree of a recipe, which the caller must not change."""
    return cached_root(CACHE / "debian-roots", bootstrap_command(recipe))


def bootstrap_command(recipe: str) -> list[str]:
    """Returns the command that installs a recipe, without its last argument, which is the directory."""
    included = ",".join(packages(recipe))
    return [
        "mmdebstrap",
        "--variant=minbase",
        "--components=main,non-free-firmware",
        f"--include={included}",
        *[f"--dpkgopt=path-exclude={pattern}" for pattern in EXCLUDED],
        "--aptopt=Apt::Install-Recommends false",
        _recipes()[recipe][0],
    ]


def packages(recipe: str) -> list[str]:
    recipes = _recipes()
    if recipe not in recipes:
        raise LabError(f"there is no Debian recipe {recipe!r}. Choose from: {', '.join(sorted(recipes))}")
    listed = (RECIPES / "debian-packages").read_text().replace("ARCH", ARCHITECTURE)
    return re.findall(rf"^([^#\s]+) +(?:{recipes[recipe][1]})(?:-{ARCHITECTURE})?$", listed, re.MULTILINE)


def _recipes() -> dict[str, tuple[str, str]]:
    pattern = re.compile(r'^ARG BASE=\S+/debian:(\w+)-slim\nFROM \$BASE\nARG PACKAGE_GROUPS="(.*)"$', re.MULTILINE)
    found = {file.stem: pattern.search(file.read_text()) for file in RECIPES.glob("*.Containerfile")}
    return TEST_RECIPES | {name: match.groups() for name, match in found.items() if match}


def cached_root(cache: Path, command: list[str]) -> Path:
    """Returns the directory in the cache that the command has filled, and runs the command if there is none."""
    entry = cache / hashlib.sha256(json.dumps(command).encode()).hexdigest()[:16]
    cache.mkdir(parents=True, exist_ok=True)
    with open(entry.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not entry.exists():
            partial = entry.with_suffix(".partial")
            run("rm", "--recursive", "--force", "--one-file-system", partial)
            # mmdebstrap mounts /dev, /proc and /sys there. With its own namespace, they do not outlast a kill.
            # It inherits the lock, since it keeps writing if only this process is killed.
            run("unshare", "--mount", *command, partial, pass_fds=[lock.fileno()], umask=0o022)
            partial.rename(entry)
    return entry


def base_image(suite: str, directory: Path) -> str:
    """Returns the name of an archive, which it writes into `directory`, in place of Debian's official image."""
    minimal = cached_root(
        CACHE / "debian-roots",
        ["mmdebstrap", "--variant=minbase", *[f"--dpkgopt=path-exclude={path}" for path in EXCLUDED], suite],
    )
    tree, image = directory / "tree", f"{directory}/layout:base"
    run("cp", "--archive", minimal, tree)
    (tree / "etc/apt/sources.list").unlink(missing_ok=True)
    (tree / "etc/apt/sources.list.d/debian.sources").write_text(APT_SOURCES.format(suite=suite))
    run("umoci", "init", "--layout", directory / "layout")
    run("umoci", "new", "--image", image)
    run("umoci", "insert", "--image", image, tree, "/")
    archive = f"docker-archive:{directory}/base.tar"
    run("skopeo", "copy", "--quiet", f"oci:{image}", f"{archive}:localhost/base:1")
    return archive


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Prints the directory with the root tree of a recipe.")
    parser.add_argument("recipe", help="such as debian-13 or installer")
    try:
        print(root(parser.parse_args().recipe))
    except LabError as error:
        sys.exit(f"error: {error}")
