"""Mirrors in the lab's network with all that `apt-get` and `corbel init` download for a first site.

They have the layout of upstream's servers, with Debian's packages and with the files of CONTENT. Each file has the name
of its own version."""

import json
import shutil
import subprocess
import tarfile
import tempfile
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from ..versions import Versions
from . import network, programs, roots
from .cache import CACHE, cached, fingerprint, sha256
from .lab import wait_until
from .shell import ARCHITECTURE, LabError, run

FILES = f"{network.HUB_ADDRESS}:8081"
REGISTRY = f"{network.HUB_ADDRESS}:8082"
OPTIONS = ["--mirror", f"http://{FILES}", "--debian-mirror", f"http://{FILES}", "--registry-mirror", REGISTRY]
HUB_NAME = "hub.example.com"
SUITE = "trixie"
# As in the official image, except that the mirror is not signed.
APT_SOURCES = f"Types: deb\nURIs: http://deb.debian.org/debian\nSuites: {SUITE}\nComponents: main\nTrusted: yes\n"
# What DHCP would tell a machine.
NAME_SERVER = {"etc/systemd/resolved.conf.d/site.conf": f"[Resolve]\nDNS={network.HUB_ADDRESS}\n"}
CLIENT_FILES = NAME_SERVER | {
    "etc/apt/sources.list": f"deb [trusted=yes] http://{FILES}/debian {SUITE} main\n",
    # In place of the settings with which the root was bootstrapped.
    "etc/apt/apt.conf.d/99mmdebstrap": "",
    # Buildah would raise these limits, which needs CAP_SYS_RESOURCE.
    "etc/containers/containers.conf": '[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n',
    "etc/containers/registries.conf.d/lab.conf": f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n',
}


def prepare(directory: Path, versions: Versions, packages: list[str]):
    """Fills a directory for `serving`, with these Debian packages besides the recipes'. It needs the network."""
    files = directory / "files"
    files.mkdir(parents=True)
    _write_releases(files, versions)
    (files / "debian").symlink_to(_debian_archive(packages))
    (directory / "base").symlink_to(_base_image())
    (directory / "registry").symlink_to(programs.registry())
    roots.root("hub")


@contextmanager
def serving(directory: Path, versions: Versions) -> Iterator[None]:
    """Serves the mirrors, and a DNS in which `HUB_NAME` is the machine of the hub."""
    storage = {"filesystem": {"rootdirectory": str(directory / "blobs")}}
    (directory / "registry.yaml").write_text(
        json.dumps({"version": "0.1", "http": {"addr": REGISTRY}, "storage": storage})
    )
    record = f"--host-record={HUB_NAME},{network.host_address(network.HUB_MACHINE)}"
    servers = [
        ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/", record],
        ["python3", "-m", "http.server", "--bind", *FILES.split(":"), "--directory", directory / "files"],
        [directory / "registry/usr/bin/docker-registry", "serve", directory / "registry.yaml"],
    ]
    with ExitStack() as stack, open(directory / "servers.log", "w") as log:
        for command in servers:
            stack.callback(subprocess.Popen(command, stdout=log, stderr=log).kill)
        if not wait_until(lambda: (_responds(FILES) and _responds(REGISTRY), ""), 60)[0]:
            raise LabError(f"the mirrors did not start: see {log.name}")
        _fill_registry(directory, versions)
        yield


def _responds(address: str) -> bool:
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}/").status == 200
    except OSError:
        return False


def _fill_registry(directory: Path, versions: Versions):
    # skopeo takes a colon in a path for the start of a tag.
    link = directory / "layout"
    for name, component in versions.defaults.items():
        images = versions.images(name)
        if chart := versions.chart(name):
            file = programs.content(f"packs/{name}-{versions.version(name)}.tgz")
            run(programs.helm() / "helm", "push", "--plain-http", file, f"oci://{REGISTRY}/{chart.rpartition('/')[0]}")
            images = images if "images" in component else programs.chart_images(file)
        for image in images:
            link.symlink_to(directory / "base/layout" if name == "debian" else programs.content(f"images/{image}"))
            run("skopeo", "copy", "--quiet", "--dest-tls-verify=false", f"oci:{link}", f"docker://{REGISTRY}/{image}")
            link.unlink()


def _write_releases(files: Path, versions: Versions):
    for name in versions.defaults.keys() - {"grype"}:
        for key, url in versions.files(name, ARCHITECTURE).items():
            source = programs.content(f"programs/{name.removesuffix('-tools')}-{versions.version(name)}")
            file = files / url.removeprefix("https://")
            file.parent.mkdir(parents=True, exist_ok=True)
            if key == "archive":
                with tarfile.open(file, "w:gz", compresslevel=1) as archive:
                    archive.add(source, "bin")
            else:
                file.symlink_to(source / key)
            checksums = files / versions.checksum_url(name, url).removeprefix("https://")
            checksums.write_text(f"{sha256(file)}  {file.name}\n")


def _debian_archive(others: list[str]) -> Path:
    """Returns a Debian archive with the packages of the recipes, and all that they depend on."""
    packages = sorted({*others, *roots.packages("debian-13"), *roots.packages("installer")})

    def build(directory: Path):
        programs.download_debian(
            SUITE, packages, directory / "pool", dependencies=True, components="main non-free-firmware"
        )
        # apt keeps a package under a name with %3a, and would decode that in a URL.
        for package in list(directory.glob("pool/*%*")):
            package.rename(package.with_name(package.name.replace("%", "_")))
        suite, lines = directory / "dists" / SUITE, []
        for component, index in [("main", run("dpkg-scanpackages", "pool", cwd=directory)), ("non-free-firmware", "")]:
            file = suite / component / f"binary-{ARCHITECTURE}/Packages"
            file.parent.mkdir(parents=True)
            file.write_text(index)
            lines.append(f" {sha256(file)} {file.stat().st_size} {file.relative_to(suite)}\n")
        (suite / "Release").write_text(
            f"Codename: {SUITE}\nDate: {run('date', '-Ru').strip()}\nArchitectures: {ARCHITECTURE}\n"
            f"Components: main non-free-firmware\nSHA256:\n{''.join(lines)}"
        )

    return cached(CACHE / "mirrors" / f"debian-{fingerprint(SUITE, *packages)}", build, replaces="debian-*")


def _base_image() -> Path:
    """Returns a directory with the OCI `layout` of a minimal Debian."""
    files = {
        "etc/apt/sources.list.d/debian.sources": APT_SOURCES,
        "usr/sbin/policy-rc.d": "#!/bin/sh\nexit 101\n",
    }
    minimal = roots.cached_root(
        CACHE / "debian-roots",
        ["mmdebstrap", "--variant=minbase", *[f"--dpkgopt=path-exclude={path}" for path in roots.EXCLUDED], SUITE],
    )

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as scratch:
            tree = Path(scratch, "tree")
            run("cp", "--archive", minimal, tree)
            (tree / "etc/apt/sources.list").unlink()
            shutil.rmtree(tree / "etc/apt/apt.conf.d")
            for path, text in files.items():
                run(
                    "install",
                    "-D",
                    "--mode=755" if text.startswith("#!") else "--mode=644",
                    "/dev/stdin",
                    tree / path,
                    input=text,
                )
            image = f"{directory}/layout:base"
            run("umoci", "init", "--layout", directory / "layout")
            run("umoci", "new", "--image", image)
            run("umoci", "insert", "--image", image, tree, "/")

    key = fingerprint(minimal.name, *[f"{path} {text}" for path, text in sorted(files.items())])
    return cached(CACHE / "mirrors" / f"base-{key}", build, replaces="base-*")
