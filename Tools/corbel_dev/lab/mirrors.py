"""Local mirrors with everything that `corbel init` downloads, for a lab that has no route to the internet.

They have the layout of the makers' servers, but the lab's own programs and container images."""

import json
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
import textwrap
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from . import containers, programs, roots, systems
from .cache import CACHE, cached, fingerprint, sha256
from .lab import PACKS, wait_until
from .shell import ARCHITECTURE, PROJECT, LabError, run

STARTER = PROJECT / "packaging/starter"
FILES, REGISTRY = "127.0.0.1:8081", "127.0.0.1:8082"
BASE_IMAGE = "docker.io/library/debian:bookworm-slim"
# As in the official image, except that the mirror is not signed.
APT_SOURCES = "Types: deb\nURIs: http://deb.debian.org/debian\nSuites: bookworm\nComponents: main\nTrusted: yes\n"


def prepare(directory: Path):
    """Fills a directory for `serving`. It needs the network."""
    files = directory / "files"
    files.mkdir(parents=True)
    (files / "debian").symlink_to(_debian_archive())
    _write_releases(files)
    (directory / "base").symlink_to(_base_image())
    (directory / "registry").symlink_to(_registry())
    containers.archives(programs.KUBERNETES)


@contextmanager
def serving(directory: Path) -> Iterator[tuple[list[str], dict[str, str]]]:
    """Serves the mirrors on loopback. Yields the options of `corbel init` that use them, and its environment."""
    (directory / "registry.yaml").write_text(
        json.dumps(
            {
                "version": "0.1",
                "http": {"addr": REGISTRY},
                "storage": {"filesystem": {"rootdirectory": str(directory / "blobs")}},
            }
        )
    )
    home = directory / "home"
    (home / ".config/containers").mkdir(parents=True)
    (home / ".config/containers/registries.conf").write_text(
        f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n'
    )
    (directory / "storage.conf").write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{directory}/storage"\nrunroot = "{directory}/run"\n'
    )
    environment = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")} | {
        "HOME": str(home),
        "CONTAINERS_STORAGE_CONF": str(directory / "storage.conf"),
        "no_proxy": "127.0.0.1",
    }
    manifests = (PACKS / "bridge.yaml").read_text().partition("content: |\n")[2]
    (directory / "pod-network.yaml").write_text(textwrap.dedent(manifests))
    servers = [
        ["python3", "-m", "http.server", "--bind", *FILES.split(":"), "--directory", directory / "files"],
        [directory / "registry/usr/bin/docker-registry", "serve", directory / "registry.yaml"],
    ]
    with ExitStack() as stack, open(directory / "servers.log", "w") as log:
        for command, address in zip(servers, [FILES, REGISTRY]):
            stack.callback(subprocess.Popen(command, stdout=log, stderr=log).kill)
            if not wait_until(lambda: (_responds(address), ""), 60)[0]:
                raise LabError(f"the mirror at {address} did not start: see {log.name}")
        _push_images(directory)
        yield (
            [
                "--mirror",
                f"http://{FILES}",
                "--debian-mirror",
                f"http://{FILES}",
                "--registry-mirror",
                REGISTRY,
                "--kubernetes-version",
                programs.KUBERNETES,
                "--pod-network",
                str(directory / "pod-network.yaml"),
                "--kubernetes-values",
                str(Path(__file__).with_name("kubernetes-values.yaml")),
            ],
            environment,
        )


def _responds(address: str) -> bool:
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}/").status == 200
    except OSError:
        return False


def _kubeadm_images() -> list[str]:
    kubeadm = programs.kubernetes() / "kubeadm"
    return run(kubeadm, "config", "images", "list", "--kubernetes-version", programs.KUBERNETES).split()


def _push_images(directory: Path):
    common, kubernetes = containers.archives(programs.KUBERNETES)
    etcd = containers.etcd_image_name()
    sources = {name: f"docker-archive:{common}:{name}" for name in [etcd, containers.BRIDGE_IMAGE]}
    for name in _kubeadm_images():
        sources[name] = sources[etcd] if "/etcd:" in name else f"docker-archive:{kubernetes}:{name}"
    sources[BASE_IMAGE] = f"oci:{directory}/base/layout:base"
    for name, source in sources.items():
        run("skopeo", "copy", "--quiet", "--dest-tls-verify=false", source, f"docker://{REGISTRY}/{name}")


def _write_releases(files: Path):
    versions = dict(re.findall(r"\b(containerd|runc)=([\d.]+)", (STARTER / "build").read_text()))
    etcd = next(re.search(r":(.*)-", name)[1] for name in _kubeadm_images() if "/etcd:" in name)

    def publish(path: str, sums: str, content: Path | dict[str, Path]):
        file = files / path
        file.parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, Path):
            file.symlink_to(content)
        else:
            with tarfile.open(file, "w:gz", compresslevel=1) as archive:
                for name, source in content.items():
                    archive.add(source, name)
        file.with_name(sums).write_text(f"{sha256(file)}  {file.name}\n")

    for name in ["kubeadm", "kubelet", "kubectl"]:
        publish(
            f"dl.k8s.io/release/v{programs.KUBERNETES}/bin/linux/{ARCHITECTURE}/{name}",
            f"{name}.sha256",
            programs.kubernetes() / name,
        )
    stem = f"etcd-v{etcd}-linux-{ARCHITECTURE}"
    publish(
        f"github.com/etcd-io/etcd/releases/download/v{etcd}/{stem}.tar.gz",
        "SHA256SUMS",
        {f"{stem}/{name}": programs.etcd() / name for name in ["etcd", "etcdctl", "etcdutl"]},
    )
    archive = f"containerd-static-{versions['containerd']}-linux-{ARCHITECTURE}.tar.gz"
    publish(
        f"github.com/containerd/containerd/releases/download/v{versions['containerd']}/{archive}",
        f"{archive}.sha256sum",
        {f"bin/{name}": programs.runtime() / name for name in ["containerd", "containerd-shim-runc-v2"]},
    )
    publish(
        f"github.com/opencontainers/runc/releases/download/v{versions['runc']}/runc.{ARCHITECTURE}",
        "runc.sha256sum",
        programs.runtime() / "runc",
    )


def _registry() -> Path:
    return cached(
        CACHE / "programs/docker-registry",
        lambda root: programs.unpack_debian("bookworm", ["docker-registry"], root, dependencies=False),
    )


def _debian_archive() -> Path:
    """Returns a Debian archive with the packages of the recipes, and all that they depend on."""
    packages = sorted({*roots.packages("debian-12"), *roots.packages("installer")})

    def build(directory: Path):
        programs.download_debian(
            "bookworm", packages, directory / "pool", dependencies=True, components="main non-free-firmware"
        )
        # apt keeps a package under a name with %3a, and would decode that in a URL.
        for package in list(directory.glob("pool/*%*")):
            package.rename(package.with_name(package.name.replace("%", "_")))
        suite, lines = directory / "dists/bookworm", []
        for component, index in [("main", run("dpkg-scanpackages", "pool", cwd=directory)), ("non-free-firmware", "")]:
            file = suite / component / f"binary-{ARCHITECTURE}/Packages"
            file.parent.mkdir(parents=True)
            file.write_text(index)
            lines.append(f" {sha256(file)} {file.stat().st_size} {file.relative_to(suite)}\n")
        (suite / "Release").write_text(
            f"Codename: bookworm\nDate: {run('date', '-Ru').strip()}\nArchitectures: {ARCHITECTURE}\n"
            f"Components: main non-free-firmware\nSHA256:\n{''.join(lines)}"
        )

    return cached(CACHE / "mirrors" / f"debian-{fingerprint(*packages)}", build, replaces="debian-*")


def _base_image() -> Path:
    """Returns a directory with the OCI `layout` of a minimal Debian, which has the files of the lab's hosts."""
    files = systems.lab_files() | {
        "etc/apt/sources.list.d/debian.sources": APT_SOURCES,
        # The package of containerd must keep the lab's configuration.
        "etc/apt/apt.conf.d/lab": 'Dpkg::Options:: "--force-confold";\n',
        "usr/sbin/policy-rc.d": "#!/bin/sh\nexit 101\n",
    }
    minimal = roots.cached_root(
        CACHE / "debian-roots",
        ["mmdebstrap", "--variant=minbase", *[f"--dpkgopt=path-exclude={path}" for path in roots.EXCLUDED], "bookworm"],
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
