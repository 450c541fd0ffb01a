"""A cluster of three hosts passes Kubernetes' own conformance suite."""

import os
import subprocess
from pathlib import Path

from corbel_dev.lab import distribution, programs
from corbel_dev.lab.cache import CACHE, cached
from corbel_dev.lab.shell import run as execute

from .. import checks
from ..scenario import Scenario

ON_REQUEST = True


def blocker() -> str:
    return "" if os.environ.get("PREVIEWS") else "a preview: needs `PREVIEWS=1` and internet access"


def suite() -> Path:
    """Returns a directory with `e2e.test`, and with the images of its conformance tests as archives."""

    def build(directory: Path):
        archive = directory / "kubernetes-test-linux-amd64.tar.gz"
        programs.download_verified(f"{programs.KUBERNETES_RELEASES}/v{distribution.version()}/{archive.name}", archive)
        execute("tar", "-xf", archive, "-C", directory, "--strip-components=3", "kubernetes/test/bin/e2e.test")
        archive.unlink()
        for number, image in enumerate(execute(directory / "e2e.test", "--list-images").split()):
            # Some of the listed images must not exist, and others need credentials or Windows. No test here runs those.
            if image.startswith("registry.k8s.io/") and not any(word in image for word in ["perf", "volume/", "cuda"]):
                file = directory / f"{number}.tar"
                if subprocess.run(["skopeo", "copy", f"docker://{image}", f"docker-archive:{file}:{image}"]).returncode:
                    file.unlink(missing_ok=True)

    return cached(CACHE / "programs" / f"conformance-{distribution.version()}", build)


def prepare(_):
    suite()


def run(test: Scenario):
    hosts = control, *workers = test.start_hosts(3)
    test.create_cluster(checks.pools(control, workers))
    # The lab has no route to a registry.
    for archive in sorted(suite().glob("*.tar")):
        for host in hosts:
            with open(archive, "rb") as images:
                host.run("ctr", "--namespace", "k8s.io", "images", "import", "-", stdin=images)
    log = test.lab.directory / "conformance.log"
    test.say(f"the suite takes about two hours, and writes to {log}")
    with open(log, "w") as output:
        result = subprocess.run(
            [
                suite() / "e2e.test",
                f"--kubeconfig={test.lab.site.kubeconfig}",
                r"--ginkgo.focus=\[Conformance\]",
                "--ginkgo.no-color",
                "--ginkgo.timeout=5h",
                f"--kubectl-path={programs.kubernetes()}/kubectl",
            ],
            stdout=output,
            stderr=subprocess.STDOUT,
        )
    test.check("all conformance tests pass", result.returncode == 0, "\n".join(log.read_text().splitlines()[-40:]))
