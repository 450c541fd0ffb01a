"""Gets the programs that the lab runs, and caches them.

Kubernetes, CoreDNS and Helm come from conda-forge if `micromamba` is installed, and otherwise from their official
releases. CORBEL_KUBERNETES_MIRROR, CORBEL_COREDNS_MIRROR and CORBEL_HELM_MIRROR name other servers with the same layout
as the official ones, and take precedence over `micromamba`. releases.py gets what no package has."""

import argparse
import http.client
import json
import os
import re
import shutil
import sys
import tarfile
import tempfile
import urllib.request
from pathlib import Path

from ..versions import VERSIONS
from .cache import CACHE, cached, fingerprint, sha256
from .shell import ARCHITECTURE, LabError, run

CONTENT = Path(os.environ["CONTENT"]).absolute() if os.environ.get("CONTENT") else None
PACKAGED = VERSIONS.packaged
KUBERNETES = os.environ.get("CORBEL_KUBERNETES") or PACKAGED["kubernetes"]["version"]
NEXT_KUBERNETES = PACKAGED["next-kubernetes"]["version"]
KUBERNETES_PROGRAMS = [
    "kubeadm",
    "kubelet",
    "kubectl",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kube-proxy",
]
RUNTIME_PROGRAMS = ["containerd", "containerd-shim-runc-v2", "runc"]
KUBERNETES_RELEASES = "https://dl.k8s.io/release"
COREDNS_RELEASES = "https://github.com/coredns/coredns/releases/download"
COREDNS = VERSIONS.version("coredns")
CONDA_COREDNS = PACKAGED["coredns"]["version"]
HELM = VERSIONS.version("helm")
HELM_RELEASES = "https://get.helm.sh"
DEBIAN_ARCHIVE = "http://deb.debian.org/debian"
DEBIAN_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
# Seconds that a server may send nothing.
DOWNLOAD_TIMEOUT = 60


def content(path: str) -> Path:
    """Returns a file or a directory in CONTENT. Raises LabError if there is none."""
    if not CONTENT or not (CONTENT / path).exists():
        raise LabError(f"CONTENT={CONTENT or 'DIR'} must have {path}: see docs/development/lab.md")
    return CONTENT / path


def in_content(name: str, version: str) -> Path | None:
    """Returns the directory in CONTENT with a component's programs, if there is one."""
    directory = CONTENT and CONTENT / f"programs/{name}-{version}"
    return directory if directory and directory.is_dir() else None


def is_packaged(kubernetes: str) -> bool:
    """Returns whether conda-forge has this minor version of Kubernetes. The lab runs those with Debian's etcd."""
    return int(kubernetes.split(".")[1]) <= int(NEXT_KUBERNETES.split(".")[1])


def kubernetes(version: str = KUBERNETES) -> Path:
    """Returns a directory with the `KUBERNETES_PROGRAMS` of a version such as 1.33.4."""
    if own := in_content("kubernetes", version):
        return own

    def build(directory: Path):
        mirror = os.environ.get("CORBEL_KUBERNETES_MIRROR")
        if not mirror and is_packaged(version) and shutil.which("micromamba"):
            packages = [f"kubernetes-{part}=={version}" for part in ["server", "node", "client"]]
            _install_from_conda(packages, KUBERNETES_PROGRAMS, directory)
            return
        for name in KUBERNETES_PROGRAMS:
            url = f"{mirror or KUBERNETES_RELEASES}/v{version}/bin/linux/{ARCHITECTURE}/{name}"
            download_verified(url, directory / name)
            (directory / name).chmod(0o755)

    return cached(CACHE / "programs" / f"kubernetes-{version}", build)


def kubeadm_images(version: str) -> dict[str, str]:
    """Returns the images that kubeadm names by default, each by the last part of its repository, such as `etcd`."""
    listed = run(kubernetes(version) / "kubeadm", "config", "images", "list", "--kubernetes-version", version).split()
    return {name.rpartition("/")[2].partition(":")[0]: name for name in listed}


def kubectl() -> Path:
    """Returns a directory with the `kubectl` of Corbel's package: upstream's in a release, and Debian's in a test."""
    if os.environ.get("IS_RELEASE"):

        def download(directory: Path):
            download_verified(VERSIONS.files("kubernetes", ARCHITECTURE)["kubectl"], directory / "kubectl")

        return cached(CACHE / "programs" / f"upstream-kubectl-{VERSIONS.version('kubernetes')}", download)

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as root:
            unpack_debian(PACKAGED["kubectl"]["from"], ["kubectl"], Path(root), dependencies=False)
            shutil.copy(Path(root, "usr/bin/kubectl"), directory)

    return cached(CACHE / "programs" / f"kubectl-{PACKAGED['kubectl']['version']}", build)


def coredns() -> Path:
    """Returns a directory with `coredns`."""

    def build(directory: Path):
        mirror = os.environ.get("CORBEL_COREDNS_MIRROR")
        if not mirror and shutil.which("micromamba"):
            _install_from_conda([f"coredns=={CONDA_COREDNS}"], ["coredns"], directory)
            return
        archive = directory / f"coredns_{COREDNS}_linux_{ARCHITECTURE}.tgz"
        download_verified(f"{mirror or COREDNS_RELEASES}/v{COREDNS}/{archive.name}", archive)
        with tarfile.open(archive) as tar:
            (directory / "coredns").write_bytes(tar.extractfile("coredns").read())
        (directory / "coredns").chmod(0o755)
        archive.unlink()

    return cached(CACHE / "programs/coredns", build)


def helm() -> Path:
    """Returns a directory with `helm` and its `LICENSE`."""

    def build(directory: Path):
        mirror = os.environ.get("CORBEL_HELM_MIRROR")
        if not mirror and shutil.which("micromamba"):
            _install_from_conda(
                [f"kubernetes-helm=={PACKAGED['helm']['version']}"], ["helm"], directory, with_licenses=True
            )
            return
        archive = directory / f"helm-v{HELM}-linux-{ARCHITECTURE}.tar.gz"
        download_verified(f"{mirror or HELM_RELEASES}/{archive.name}", archive)
        with tarfile.open(archive) as tar:
            for name in ["helm", "LICENSE"]:
                (directory / name).write_bytes(tar.extractfile(f"linux-{ARCHITECTURE}/{name}").read())
        (directory / "helm").chmod(0o755)
        archive.unlink()

    return cached(CACHE / "programs" / f"helm-{HELM}", build)


def chart_images(chart: str | Path) -> list[str]:
    """Returns the container images of a chart with its default values."""
    objects = run(helm() / "helm", "template", "--skip-tests", chart)
    found = re.findall(r'(?:image: "?|(?:image|reloader)=)([\w.]+/[\w./-]+:[\w.-]+)', objects)
    return sorted({re.sub(r"^docker\.io/(?=[^/]+$)", "docker.io/library/", image) for image in found})


def grype() -> Path:
    """Returns a directory with `grype`."""

    def build(directory: Path):
        if shutil.which("micromamba"):
            _install_from_conda([f"grype=={PACKAGED['grype']['version']}"], ["grype"], directory)
            return
        url, archive = VERSIONS.files("grype", ARCHITECTURE)["archive"], directory / "archive"
        download_verified(url, archive, VERSIONS.checksum_url("grype", url))
        run("tar", "-xzf", archive, "-C", directory, "grype")
        archive.unlink()

    return cached(CACHE / "programs" / f"grype-{VERSIONS.version('grype')}", build)


def registry() -> Path:
    """Returns a root with `usr/bin/docker-registry`."""
    return cached(
        CACHE / "programs/docker-registry",
        lambda root: unpack_debian("bookworm", ["docker-registry"], root, dependencies=False),
    )


def etcd() -> Path:
    """Returns a directory with `etcd`, `etcdctl` and `etcdutl` 3.5, from Debian 13. They also run on Debian 12."""

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as root:
            unpack_debian(PACKAGED["etcd"]["from"], ["etcd-server", "etcd-client"], Path(root), dependencies=False)
            for name in ["etcd", "etcdctl", "etcdutl"]:
                shutil.copy(Path(root, "usr/bin", name), directory)

    return cached(CACHE / "programs/etcd", build)


def etcd_version() -> str:
    return run(etcd() / "etcd", "--version").split()[2]


def runtime() -> Path:
    """Returns a directory with the `RUNTIME_PROGRAMS`: containerd 2 from Debian 14, and runc from Debian 12, since
    later builds of runc need a newer C library than hosts have."""

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as root:
            for package in ["containerd", "runc"]:
                unpack_debian(PACKAGED[package]["from"], [package], Path(root), dependencies=False)
            for name in RUNTIME_PROGRAMS:
                shutil.copy(Path(root, "usr/bin", name), directory)

    return cached(CACHE / "programs/runtime", build)


def web_libraries() -> Path:
    """Returns a directory with the console's JavaScript libraries and their `LICENSE`, from Debian 13."""
    files = {
        "xterm": [
            "nodejs/xterm/lib/xterm.js",
            "nodejs/xterm/css/xterm.css",
            "nodejs/xterm-addon-fit/lib/xterm-addon-fit.js",
        ],
        "chart.js": ["javascript/chart.js/chart.min.js"],
        "marked": ["javascript/marked/marked.min.js"],
        "dompurify": ["nodejs/dompurify/dist/purify.min.js"],
        "novnc": ["novnc/core", "novnc/vendor"],
    }
    packages = ["node-xterm", "libjs-chart.js", "libjs-marked", "node-dompurify", "novnc"]

    def build(directory: Path):
        with tempfile.TemporaryDirectory(dir=directory) as root:
            unpack_debian("trixie", packages, Path(root), dependencies=False)
            shared = Path(root, "usr/share")
            for library, sources in files.items():
                (directory / library).mkdir()
                run("cp", "--recursive", "--dereference", *[shared / source for source in sources], directory / library)
            (directory / "LICENSE").write_text(
                "\n".join(
                    f"--- {package}\n{(shared / 'doc' / package / 'copyright').read_text()}" for package in packages
                )
            )

    return cached(CACHE / f"programs/web-libraries-{fingerprint(*packages)}", build, replaces="web-libraries*")


def unpack_debian(suite: str, packages: list[str], root: Path, dependencies: bool, architecture: str = ARCHITECTURE):
    """Unpacks packages of a Debian release into `root`, without running their scripts."""
    with tempfile.TemporaryDirectory(dir=root.parent) as scratch:
        download_debian(suite, packages, Path(scratch, "pool"), dependencies, architecture)
        for package in sorted(Path(scratch).glob("pool/*.deb")):
            run("dpkg-deb", "--extract", package, root)


def download_debian(
    suite: str,
    packages: list[str],
    pool: Path,
    dependencies: bool,
    architecture: str = ARCHITECTURE,
    components: str = "main",
):
    """Downloads packages of a Debian release into the new directory `pool`.

    apt verifies the signatures. It uses the machine's proxy settings, but has its own sources, lists and state."""
    with tempfile.TemporaryDirectory(dir=pool.parent) as scratch:
        state = Path(scratch)
        for name in ["lists/partial", "archives/partial", "empty"]:
            (state / name).mkdir(parents=True)
        (state / "status").touch()
        archive = DEBIAN_ARCHIVE + ("-security" if suite.endswith("-security") else "")
        (state / "sources.list").write_text(f"deb [signed-by={DEBIAN_KEYRING}] {archive} {suite} {components}\n")
        settings = {
            "Dir::State": state,
            "Dir::State::status": state / "status",
            "Dir::Cache": state,
            "Dir::Etc::SourceList": state / "sources.list",
            "Dir::Etc::SourceParts": state / "empty",
            "Dir::Etc::Preferences": state / "status",
            "Dir::Etc::PreferencesParts": state / "empty",
            "Acquire::Languages": "none",
            "Acquire::Retries": 3,
            "APT::Install-Recommends": "false",
            "APT::Sandbox::User": "root",
            "APT::Architecture": architecture,
        }
        # The machine's hooks would update its own caches.
        (state / "apt.conf").write_text(
            "#clear APT::Update::Pre-Invoke;\n#clear APT::Update::Post-Invoke;\n"
            "#clear APT::Update::Post-Invoke-Success;\n#clear Acquire::IndexTargets::deb::DEP-11;\n"
            + "".join(f'{name} "{value}";\n' for name, value in settings.items())
        )
        apt = ["apt-get", "--quiet", "--yes", "--config-file", state / "apt.conf"]
        run(*apt, "update", "--error-on=any")
        fetch = ["install", "--download-only"] if dependencies else ["download"]
        run(*apt, *fetch, *packages, cwd=state / "archives")
        (state / "archives").rename(pool)


def _install_from_conda(packages: list[str], names: list[str], directory: Path, with_licenses: bool = False):
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        prefix = Path(scratch, "prefix")
        run(
            "micromamba",
            "create",
            "--yes",
            "--no-deps",
            "--root-prefix",
            scratch,
            "--prefix",
            prefix,
            "--override-channels",
            "--channel",
            "conda-forge",
            *packages,
        )
        for name in names:
            shutil.copy(prefix / "bin" / name, directory)
        if with_licenses:
            record = json.loads(next(prefix.glob("conda-meta/*.json")).read_text())
            licenses = Path(record["extracted_package_dir"], "info/licenses")
            # Some libraries require that their source is included, which makes for many other files.
            files = sorted(file for file in licenses.rglob("*") if file.name.startswith(("LICENSE", "NOTICE")))
            (directory / "LICENSE").write_bytes(
                b"\n".join(
                    f"--- {file.relative_to(licenses)}\n".encode() + file.read_bytes()
                    for file in files
                    if file.is_file()
                )
            )


def download_verified(url: str, file: Path, checksums: str | None = None):
    """Downloads a file, and compares it with its recorded checksum, or else with those at the URL `checksums`, which by
    default is beside the file."""
    source = "packaging/versions.json"
    expected = VERSIONS.digests.get(url, "").removeprefix("sha256:")
    if not expected:
        source = checksums or f"{url}.sha256"
        _download(source, file)
        expected = file.read_text(errors="replace")
    _download(url, file)
    actual = sha256(file)
    if actual not in expected.split():
        raise LabError(
            f"{url} has the SHA-256 checksum {actual}, which {source} does not list. Try again, or use another mirror."
        )


def _download(url: str, file: Path):
    try:
        with urllib.request.urlopen(url, timeout=DOWNLOAD_TIMEOUT) as response, open(file, "wb") as output:
            shutil.copyfileobj(response, output)
            missing = response.length
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise LabError(
            f"cannot download {url}: {error}. Check the connection, or name a mirror or CONTENT=DIR: see "
            "docs/development/lab.md"
        ) from error
    if missing:
        raise LabError(f"the download of {url} was interrupted, with {missing} bytes missing. Try again.")


def main():
    parser = argparse.ArgumentParser(description="Gets programs, and prints the directory that contains them.")
    programs = parser.add_subparsers(required=True, metavar="PROGRAM")
    command = programs.add_parser("kubernetes", help=", ".join(KUBERNETES_PROGRAMS))
    command.add_argument("version", nargs="?", default=NEXT_KUBERNETES)
    command.set_defaults(get=lambda options: kubernetes(options.version))
    programs.add_parser("coredns", help="coredns").set_defaults(get=lambda _: coredns())
    programs.add_parser("kubectl", help="kubectl").set_defaults(get=lambda _: kubectl())
    programs.add_parser("helm", help="helm").set_defaults(get=lambda _: helm())
    programs.add_parser("etcd", help="etcd, etcdctl, etcdutl").set_defaults(get=lambda _: etcd())
    programs.add_parser("web-libraries", help="the console's libraries").set_defaults(get=lambda _: web_libraries())
    options = parser.parse_args()
    try:
        print(options.get(options))
    except LabError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
