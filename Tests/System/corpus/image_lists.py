"""The lists of container images that projects publish, for those whose operators start images of their own."""

import re
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from .project import Failure

RAW = "https://raw.githubusercontent.com"


@dataclass
class ImageList:
    url: str
    parse: Callable[[str], list[str]] = str.split
    # Why the examples need no image that matches a regular expression.
    unused: dict[str, str] = field(default_factory=dict)


def calico(text: str) -> list[str]:
    """Reads the table that `operator --print-images` prints."""
    return [f"quay.io/{name}:{tag}" for tag, name in re.findall(r'Version: +"(\S+)",\s+Image: +"(\S+)"', text)]


def kubevirt(text: str) -> list[str]:
    """Reads the script that publishes a release's images."""
    names = " ".join(re.findall(r'default_targets\+?="([^"]*)"', text)).split()
    return [f"quay.io/kubevirt/{name}:v1.6.3" for name in names]


def portworx(text: str) -> list[str]:
    manifest = yaml.safe_load(text)
    own = [f"portworx/{name}:{manifest['version']}" for name in ("oci-monitor", "px-enterprise")]
    return own + [image for name, image in manifest["components"].items() if "windows" not in name.lower()]


# By NAME-VERSION of the pack.
LISTS = {
    "kubevirt-1.6.3": ImageList(
        f"{RAW}/kubevirt/kubevirt/v1.6.3/hack/bazel-push-images.sh",
        kubevirt,
        {
            "-demo:|/example-|conformance|vm-killer|disks-images-provider|winrmcli": "tests and demonstrations",
            "-container-disk:": "disks, which a virtual machine names",
            "/network-": "network plugins, which the KubeVirt resource would name",
        },
    ),
    "longhorn-1.10.1": ImageList(
        f"{RAW}/longhorn/longhorn/v1.10.1/deploy/longhorn-images.txt",
        unused={"longhorn-cli": "only for the command longhornctl"},
    ),
    "portworx-8.0.0": ImageList("https://install.portworx.com/3.5.0/version?kbver=1.33.6&opver=25.5.0", portworx),
    "rook-ceph-v1.18.8": ImageList(
        f"{RAW}/rook/rook/v1.18.8/deploy/examples/images.txt",
        unused={"/cosi:|objectstorage": "the example has no object store"},
    ),
    "tigera-operator-v3.31.2": ImageList(
        f"{RAW}/tigera/operator/v1.40.2/pkg/components/calico.go",
        calico,
        {
            "-windows:|-fips$": "other platforms",
            "goldmane|whisker|guardian|/envoy-|key-cert-provisioner": "features that the example does not enable",
        },
    ),
}


def path(pack: str, directory: Path) -> Path:
    """Returns the file with a pack's list, which is downloaded unless the directory has it."""
    file, url = directory / f"{pack}.images", LISTS[pack].url
    if not file.exists():
        try:
            with urllib.request.urlopen(url, timeout=60) as response:
                file.write_bytes(response.read())
        except OSError as error:
            raise Failure("images", f"cannot download {url} ({error}): save it as {file}") from None
    return file


def qualified(image: str) -> str:
    first, slash, _ = image.partition("/")
    if not slash:
        return f"docker.io/library/{image}"
    return image if "." in first else f"docker.io/{image}"


def compare(pack: str, bundled: set[str], directory: Path) -> str:
    """Fails unless each published image is bundled or known to be unused. Returns a summary."""
    source = LISTS[pack]
    published = set(map(qualified, source.parse(path(pack, directory).read_text())))
    if not published:
        raise Failure("images", f"{path(pack, directory)} names no image: expected a copy of {source.url}")
    absent = published - bundled
    if missing := sorted(image for image in absent if not any(re.search(unused, image) for unused in source.unused)):
        raise Failure("images", f"a bundle of {pack} would lack {', '.join(missing)}: add them to pack.content.images")
    return f"{pack}: {len(published & bundled)} of {len(published)} published images are bundled, {len(absent)} unused"
