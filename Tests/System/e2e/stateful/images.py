"""Assembles container images from Debian's packages."""

import os
from pathlib import Path

from corbel_dev.lab import containers, programs
from corbel_dev.lab.cache import CACHE, cached, fingerprint

TOOLS = ["coreutils", "dash", "grep", "mount", "sed", "util-linux"]
# Every host unpacks an image.
UNUSED = ["usr/share/doc", "usr/share/man", "usr/share/locale", "usr/share/i18n", "/perl", "/bitcode/", "libLLVM"]
UNUSED += ["libz3", "llvmjit", "/denc/", "usr/bin/radosgw", "usr/bin/rbd", "-tool", "libradosgw"]


def root(name: str, packages: list[str]) -> Path:
    """Returns a directory with the files of the packages."""
    return cached(
        CACHE / "programs" / f"{name}-{fingerprint(containers.SUITE, *packages, *TOOLS)}",
        lambda directory: programs.unpack_debian(containers.SUITE, packages + TOOLS, directory, dependencies=True),
        replaces=f"{name}-*",
    )


def layout(image: str, tree: Path, extra_programs: list[Path]) -> Path:
    """Returns an OCI layout of an image with the files of a directory from `root`."""

    def build(directory: Path):
        layer: containers.Layer = {f"usr/bin/{file.name}": file for file in extra_programs}
        layer["etc/passwd"] = "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n"
        for file in tree.rglob("*"):
            path = str(file.relative_to(tree))
            if (file.is_symlink() or file.is_file()) and not any(part in path for part in UNUSED):
                layer[path] = containers.Symlink(os.readlink(file)) if file.is_symlink() else file
        environment = ["PATH=/usr/bin:/bin:/usr/sbin:/sbin:/usr/lib/postgresql/15/bin"]
        containers.write_layout(directory, containers.Image(image, [layer], {"Env": environment}))

    name = tree.name.partition("-")[0]
    key = fingerprint(tree.name, *extra_programs, Path(__file__))
    return cached(CACHE / "containers" / f"{name}-{key}", build, replaces=f"{name}-*")
