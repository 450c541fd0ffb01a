"""A cluster of three hosts with the default Kubernetes passes Kubernetes' own conformance tests."""

import json
import os
import re
import subprocess
from pathlib import Path

from corbel_dev.lab import programs, releases, systems
from corbel_dev.lab.cache import CACHE, cached
from corbel_dev.lab.lab import FIRST_VERSION, Lab, resource
from corbel_dev.lab.shell import ARCHITECTURE
from corbel_dev.lab.shell import run as execute
from corbel_dev.versions import VERSIONS

from .. import checks
from ..scenario import Scenario

ON_REQUEST = True
KUBERNETES = VERSIONS.version("kubernetes")
# The suite lists the images of all its tests, and some that must not exist. The conformance tests run these.
IMAGES = "agnhost|busybox|etcd|glibc-dns-testing|kitten|nautilus|nginx|nonewprivs|pause|sample-apiserver"
# Most tests wait for most of their time. Those marked as serial run alone, after the others.
PROCESSES = 6

blocker = releases.blocker


def suite() -> Path:
    """Returns a directory with `e2e.test` and `ginkgo`."""

    def build(directory: Path):
        archive = directory / f"kubernetes-test-linux-{ARCHITECTURE}.tar.gz"
        programs.download_verified(f"{programs.KUBERNETES_RELEASES}/v{KUBERNETES}/{archive.name}", archive)
        releases.unpack(archive, directory)

    own = programs.in_content("kubernetes-test", KUBERNETES)
    return own or cached(CACHE / "programs" / f"kubernetes-test-{KUBERNETES}", build)


def images() -> list[str]:
    listed = execute(suite() / "e2e.test", "--list-images").split()
    return sorted({image for image in listed if re.match(rf"registry\.k8s\.io/(e2e-test-images/)?({IMAGES}):", image)})


def prepare(_):
    for image in images():
        releases.image(image)


def run(test: Scenario):
    push_profile(test.lab)
    control, *workers = test.start_hosts(3)
    test.create_cluster(checks.pools(control, workers))
    results = run_suite(test, os.environ.get("ONLY", ""))
    failed = sorted(title for title, state in results.items() if state != "passed")
    summary = f"{len(results) - len(failed)} passed, {len(failed)} failed"
    test.check("all conformance tests pass", bool(results) and not failed, "\n".join([summary, *failed]))
    test.expect_green()


def push_profile(lab: Lab):
    """Stores a profile with the tests' images in place of the add-ons, since the site has no other registry."""
    for image in images():
        lab.hub.corbel("image", "push", releases.image(image), image)
    pack = {"name": "conformance", "version": KUBERNETES}
    profile = lab.bare_profile(systems.system(FIRST_VERSION))
    profile["spec"]["layers"].append({"name": "images", "type": "addon", "pack": pack})
    lab.hub.apply(resource("Pack", f"conformance-{KUBERNETES}", pack | {"layer": "addon", "images": images()}), profile)


def run_suite(test: Scenario, focus: str) -> dict[str, str]:
    """Runs the conformance tests whose titles match a regular expression, and returns their states by their titles."""
    log, report = (test.lab.directory / f"conformance.{suffix}" for suffix in ["log", "json"])
    test.say(f"the tests take about an hour, and write to {log}")
    options = [f"--procs={PROCESSES}", "--label-filter=Conformance", f"--focus={focus}", f"--json-report={report}"]
    cluster = [f"--kubeconfig={test.lab.site.kubeconfig}", f"--kubectl-path={programs.kubernetes(KUBERNETES)}/kubectl"]
    command = [suite() / "ginkgo", *options, "--no-color", "--timeout=5h", suite() / "e2e.test", "--", *cluster]
    with open(log, "w") as output:
        subprocess.run(command, stdout=output, stderr=subprocess.STDOUT)
    return {
        " ".join([*spec["ContainerHierarchyTexts"], spec["LeafNodeText"]]): spec["State"]
        for spec in json.loads(report.read_text())[0]["SpecReports"]
        if spec["LeafNodeType"] == "It" and spec["State"] != "skipped"
    }
