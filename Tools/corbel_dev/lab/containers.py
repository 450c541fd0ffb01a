"""Assembles the lab's container images from the programs of `programs` and from Debian's packages.

Every host imports all of them at its first boot, so an image has only its program and the libraries that this needs,
on a shared layer with the C library and BusyBox. Equal content gives equal digests."""

import hashlib
import io
import json
import os
import random
import re
import tarfile
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from . import programs, releases
from .cache import CACHE, cached, fingerprint, sha256
from .shell import LabError, run

PAUSE_SOURCE = Path(__file__).with_name("pause.c")
SUITE = "bookworm"
PACKAGES = ["busybox", "conntrack", "curl", "iptables", "jq", "nginx", "prometheus"]
# The names that the files in packs/ use. The tags are the versions in Debian 12.
BRIDGE_IMAGE = "corbel.dev/lab/bridge:1.0.0"
NGINX_IMAGE = "corbel.dev/lab/nginx:1.22.1"
PROMETHEUS_IMAGE = "corbel.dev/lab/prometheus:2.42.0"

LOADER = "lib64/ld-linux-x86-64.so.2"
LIBRARIES = "usr/lib/x86_64-linux-gnu"
PROGRAMS = "usr/local/bin"
# kubeadm's Corefile has `disable` in its `cache` block, which CoreDNS 1.8.4 refuses. The pod's root is read-only.
OLD_COREDNS_ENTRYPOINT = f"""\
#!/bin/sh
set -e
[ "$1" = -conf ] || exec /{PROGRAMS}/coredns "$@"
grep -v '^ *disable ' "$2" > /dev/shm/Corefile
shift 2
exec /{PROGRAMS}/coredns -conf /dev/shm/Corefile "$@"
"""


@dataclass(frozen=True)
class Symlink:
    target: str


# The files of a layer by their paths: a file to copy, a text, bytes, or a link.
Layer = dict[str, Path | str | bytes | Symlink]


@dataclass
class Image:
    name: str
    layers: list[Layer]
    # The field `config` of an OCI image configuration.
    config: dict = field(default_factory=dict)


def archives(kubernetes: str) -> list[Path]:
    """Returns archives in the format of `docker save` with all images of a cluster of this version of Kubernetes.

    Those that are the same for several versions are separate, so that an upgrade does not import them again."""
    applications = _archive("applications", _application_images)
    if not programs.is_packaged(kubernetes):
        return [applications, *map(releases.image_archive, releases.kubeadm_images(kubernetes))]
    return [
        applications,
        _archive("etcd", _etcd_images, programs.etcd()),
        _archive(f"kubernetes-{kubernetes}", _kubernetes_images, programs.kubernetes(kubernetes), programs.coredns()),
    ]


def bridge_image() -> Image:
    root = _debian_root()
    base = _base_layer(root)
    return Image(BRIDGE_IMAGE, [base, _program_layer(root, base, root / "usr/bin/curl", root / "usr/bin/jq")])


def nginx_image() -> Image:
    root = _debian_root()
    base = _base_layer(root)
    return Image(NGINX_IMAGE, [base, _program_layer(root, base, root / "usr/sbin/nginx")], {"StopSignal": "SIGQUIT"})


def idle_image(name: str, size: int) -> Image:
    """Returns an image that no system has. It only sleeps, and has a layer of its own with `size` random bytes."""
    return Image(
        name,
        [_base_layer(_debian_root()), {"data": random.Random(name).randbytes(size)}],
        {"Cmd": ["sh", "-c", "trap exit TERM; sleep 86400 & wait"]},
    )


def write_layout(directory: Path, image: Image) -> str:
    """Writes an image as an OCI layout, and returns its digest."""
    blobs, scratch = directory / "blobs/sha256", directory / "blob"
    blobs.mkdir(parents=True)

    def store(kind: str, content: str | Layer) -> dict:
        scratch.write_text(content) if isinstance(content, str) else _write_layer(scratch, content)
        blob = scratch.rename(blobs / sha256(scratch))
        return {
            "mediaType": f"application/vnd.oci.image.{kind}",
            "digest": f"sha256:{blob.name}",
            "size": blob.stat().st_size,
        }

    layers = [store("layer.v1.tar", layer) for layer in image.layers]
    configuration = _configuration(image, [layer["digest"].removeprefix("sha256:") for layer in layers])
    manifest = store(
        "manifest.v1+json",
        json.dumps(
            {
                "schemaVersion": 2,
                "mediaType": "application/vnd.oci.image.manifest.v1+json",
                "config": store("config.v1+json", configuration),
                "layers": layers,
            }
        ),
    )
    manifest["annotations"] = {"io.containerd.image.name": image.name}
    (directory / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [manifest]}))
    (directory / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))
    return manifest["digest"]


def _archive(name: str, images, *directories: Path) -> Path:
    """Returns the archive of `images(root, scratch, *directories)`, where `root` has Debian's packages."""
    root = _debian_root()

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as scratch:
            write_archive(directory / "images.tar", images(root, Path(scratch), *directories), Path(scratch))

    # Entries of the cache never change, so their times identify them without reading hundreds of megabytes.
    sources = [f"{path.name} {path.stat().st_mtime_ns}" for path in [root, *directories]]
    key = fingerprint(Path(__file__), PAUSE_SOURCE, *sources)
    return cached(CACHE / "containers" / f"{name}-{key}", build, replaces=f"{name}-*") / "images.tar"


def debian_program(name: str) -> Path:
    """Returns a program of the packages that the images are made of, such as `promtool`."""
    return _debian_root() / "usr/bin" / name


def _debian_root() -> Path:
    return cached(
        CACHE / "programs" / f"debian-{fingerprint(SUITE, *PACKAGES)}",
        lambda root: programs.unpack_debian(SUITE, PACKAGES, root, dependencies=True),
        replaces="debian-*",
    )


def _etcd_images(root: Path, scratch: Path, etcd: Path) -> list[Image]:
    base = _base_layer(root)
    name = f"registry.k8s.io/etcd:{programs.etcd_version()}-0"
    return [Image(name, [base, _program_layer(root, base, etcd / "etcd")])]


def _application_images(root: Path, scratch: Path) -> list[Image]:
    base = _base_layer(root)
    prometheus = _program_layer(root, base, root / "usr/bin/prometheus") | _prometheus_pages(root)
    return [
        bridge_image(),
        nginx_image(),
        Image(PROMETHEUS_IMAGE, [base, prometheus], {"Entrypoint": ["prometheus"], "User": "65534:65534"}),
    ]


def _kubernetes_images(root: Path, scratch: Path, kubernetes: Path, coredns: Path) -> list[Image]:
    """Returns the images that kubeadm names, except etcd's. CoreDNS has kubeadm's tag whatever its version, because
    `kubeadm upgrade` takes the tag for the version that the Corefile was written for."""
    names = programs.kubeadm_images(run(kubernetes / "kubeadm", "version", "--output=short").strip().removeprefix("v"))
    base = _base_layer(root)
    run("cc", "-static", "-Os", "-s", "-o", scratch / "pause", PAUSE_SOURCE)
    proxy = _program_layer(root, base, kubernetes / "kube-proxy")
    return [
        Image(names["pause"], [{"pause": scratch / "pause"}], {"Entrypoint": ["/pause"], "User": "65535:65535"}),
        Image(names["coredns"], [base, _coredns_layer(coredns / "coredns")], {"Entrypoint": ["/coredns"]}),
        Image(names["kube-proxy"], [base, _iptables_layer(root, base), proxy]),
        *[
            Image(names[name], [base, _program_layer(root, base, kubernetes / name)])
            for name in ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
        ],
    ]


def _base_layer(root: Path) -> Layer:
    busybox = root / "bin/busybox"
    loader = _library(root, Path(LOADER).name)
    libraries = _libraries(root, [busybox])
    applets = run(loader, "--library-path", loader.parent, busybox, "--list").split()
    return (
        {f"bin/{name}": Symlink("busybox") for name in applets}
        | libraries
        | {
            "bin/busybox": busybox,
            LOADER: Symlink(f"/{LIBRARIES}/{loader.name}"),
            "etc/passwd": "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
            "etc/group": "root:x:0:\nnogroup:x:65534:\n",
        }
    )


def _coredns_layer(coredns: Path) -> Layer:
    is_old = f"CoreDNS-{programs.CONDA_COREDNS}" in run(coredns, "-version").split()
    entrypoint = OLD_COREDNS_ENTRYPOINT if is_old else Symlink(f"{PROGRAMS}/coredns")
    return {f"{PROGRAMS}/coredns": coredns, "coredns": entrypoint}


def _iptables_layer(root: Path, base: Layer) -> Layer:
    extensions = _tree(root, f"{LIBRARIES}/xtables")
    commands = [f"{family}{suffix}" for family in ["iptables", "ip6tables"] for suffix in ["", "-save", "-restore"]]
    return (
        _program_layer(root, base, root / "usr/sbin/xtables-nft-multi", root / "usr/sbin/conntrack")
        | extensions
        | _without(base, _libraries(root, list(extensions.values())))
        | {f"{PROGRAMS}/{name}": Symlink("xtables-nft-multi") for name in commands}
    )


def _prometheus_pages(root: Path) -> Layer:
    """Returns Prometheus's web pages. Of the JavaScript libraries that Debian links to, which have more than 200 MB,
    it takes only the files that the pages load."""
    web = "usr/share/prometheus/web"
    templates = "".join(file.read_text() for file in (root / web / "templates").iterdir())
    loaded = [f"{web}/{name}" for name in re.findall(r'static/[^"?]+', templates)]
    fonts = _tree(root, f"{web}/static/vendor/bootstrap4-glyphicons/fonts/glyphicons")
    return _tree(root, web) | fonts | {path: _resolve(root, root / path) for path in loaded}


def _program_layer(root: Path, base: Layer, *files: Path) -> Layer:
    return {f"{PROGRAMS}/{file.name}": file for file in files} | _without(base, _libraries(root, list(files)))


def _without(base: Layer, layer: Layer) -> Layer:
    return {path: content for path, content in layer.items() if path not in base}


def _libraries(root: Path, files: list[Path]) -> Layer:
    """Returns the libraries in `root` that the files need, directly or through other libraries."""
    layer = {}
    while files:
        names = re.findall(r"\(NEEDED\).*\[(.+)\]", run("readelf", "--dynamic", *files))
        found = _without(layer, {f"{LIBRARIES}/{name}": _library(root, name) for name in names})
        layer |= found
        files = list(found.values())
    return layer


def _library(root: Path, name: str) -> Path:
    for directory in [LIBRARIES, LIBRARIES.removeprefix("usr/")]:
        if (file := _resolve(root, root / directory / name)).exists():
            return file
    raise LabError(
        f"the library {name} is in none of the packages {', '.join(PACKAGES)}: add its package to PACKAGES "
        f"in {__file__}"
    )


def _resolve(root: Path, path: Path) -> Path:
    """Follows a symbolic link as if `root` were the root directory."""
    while path.is_symlink():
        target = os.readlink(path)
        path = root / target.lstrip("/") if target.startswith("/") else path.parent / target
    return path


def _tree(root: Path, path: str) -> Layer:
    """Returns the files under a path of `root`. Links to directories are left out."""
    files = {str(file.relative_to(root)): _resolve(root, file) for file in (root / path).rglob("*")}
    return {name: file for name, file in files.items() if file.is_file()}


def write_archive(archive: Path, images: list[Image], scratch: Path):
    manifest = []
    with tarfile.open(archive, "w") as tar:
        for image in images:
            digests = [_add_layer(tar, layer, scratch / "layer.tar") for layer in image.layers]
            configuration = _configuration(image, digests)
            name = f"{hashlib.sha256(configuration.encode()).hexdigest()}.json"
            _add(tar, name, configuration)
            layers = [f"{digest}.tar" for digest in digests]
            manifest.append({"Config": name, "RepoTags": [image.name], "Layers": layers})
        _add(tar, "manifest.json", json.dumps(manifest))


def _configuration(image: Image, digests: list[str]) -> str:
    return json.dumps(
        {
            "architecture": "amd64",
            "os": "linux",
            # The label gives each name an image of its own, which containerd removes without affecting others.
            "config": {
                "Env": [f"PATH=/{PROGRAMS}:/bin"],
                "Labels": {"org.opencontainers.image.ref.name": image.name},
                **image.config,
            },
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in digests]},
        }
    )


def _write_layer(file: Path, layer: Layer) -> str:
    """Writes a layer as a tar archive, and returns its digest."""
    with tarfile.open(file, "w") as tar:
        for directory in sorted({str(parent) for path in layer for parent in Path(path).parents} - {"."}):
            entry = tarfile.TarInfo(directory)
            entry.type, entry.mode = tarfile.DIRTYPE, 0o755
            tar.addfile(entry)
        for path in sorted(layer):
            _add(tar, path, layer[path])
    return sha256(file)


def _add_layer(archive: tarfile.TarFile, layer: Layer, scratch: Path) -> str:
    """Adds a layer unless the archive has it already, and returns its digest."""
    digest = _write_layer(scratch, layer)
    if f"{digest}.tar" not in archive.getnames():
        _add(archive, f"{digest}.tar", scratch)
    return digest


def _add(tar: tarfile.TarFile, path: str, content: Path | str | bytes | Symlink):
    """Adds a file that belongs to root, and has no time."""
    entry = tarfile.TarInfo(path)
    if isinstance(content, Symlink):
        entry.type, entry.linkname = tarfile.SYMTYPE, content.target
        tar.addfile(entry)
        return
    data = content.read_bytes() if isinstance(content, Path) else content
    data = data.encode() if isinstance(data, str) else data
    entry.size = len(data)
    entry.mode = 0o755 if data.startswith((b"\x7fELF", b"#!")) else 0o644
    tar.addfile(entry, io.BytesIO(data))
