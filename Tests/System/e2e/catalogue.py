"""The scenarios, and what each of them needs. As a program, it lists them or builds their images."""

import argparse
import importlib
import json
import sys
from pathlib import Path

from corbel_dev.lab import distribution, programs, systems
from corbel_dev.lab.lab import FIRST_VERSION
from corbel_dev.lab.shell import LabError

SCENARIOS = {
    path.stem.replace("_", "-"): importlib.import_module(f".scenarios.{path.stem}", __package__)
    for path in sorted(Path(__file__).with_name("scenarios").glob("[a-z]*.py"))
}
# These use the files, processes or values of kubeadm, or a second version of Kubernetes.
ONLY_KUBEADM = {
    "bad-settings",
    "catch-up",
    "convergence",
    "etcd-full",
    "forecasts",
    "kubernetes-conformance",
    "kubernetes-upgrade",
    "kubernetes-upgrade-broken",
    "operators-week",
    "patch-day",
    "pool-settings",
    "quickstart",
    "reference-site",
    "rehearsal",
    "renumber",
    "repair",
    "restore",
    "rotate-ca",
    "single-host",
    "site-operations",
    "site-properties",
    "snapshots",
    "soak",
    "storage-gates",
    "system-pod-failure",
    "update-kinds",
    "upgrade-path",
    "vm-control-plane",
    "without-kube-proxy",
}


def select(names: list[str]) -> list[str]:
    """Returns the names, or without any, the usual scenarios of the distribution. Raises LabError for a wrong name."""
    unfit = set() if distribution.IS_KUBEADM else ONLY_KUBEADM
    if unknown := [name for name in names if name not in SCENARIOS]:
        raise LabError(f"there is no scenario {', '.join(unknown)}. Choose from: {', '.join(SCENARIOS)}")
    if refused := sorted(unfit.intersection(names)):
        raise LabError(f"only kubeadm can run {', '.join(refused)}")
    # Canonical Kubernetes supports neither a custom installation path nor the overlay.
    if distribution.NAME == "canonical":
        unfit = unfit | {"agent-mode", "overlay"}
    return names or [name for name in SCENARIOS if not describe(name)["onRequest"] and name not in unfit]


def describe(name: str) -> dict:
    module = SCENARIOS[name]
    return {
        "name": name,
        "onRequest": getattr(module, "ON_REQUEST", False),
        "isSmall": getattr(module, "IS_SMALL", False),
        "blocker": module.blocker() if hasattr(module, "blocker") else "",
    }


def build_images(module) -> systems.Kubernetes:
    """Builds those that are not in the cache, and returns the Kubernetes that the scenario starts with."""
    programs.helm()
    for arguments in [{"version": FIRST_VERSION}, *getattr(module, "SYSTEMS", [])]:
        systems.system(**arguments)
    for version in getattr(module, "KUBERNETES_IMAGES", []):
        systems.kubernetes(version)
    runtime = not getattr(module, "STARTS_WITH_OS_RUNTIME", False)
    return systems.kubernetes(getattr(module, "KUBERNETES", None), runtime)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", action="store_true", help="list the scenarios for `make qualify`")
    parser.add_argument("--images", nargs="*", metavar="SCENARIO", help="build the images that these scenarios need")
    options = parser.parse_args()
    if options.images is not None:
        for name in select(options.images):
            build_images(SCENARIOS[name])
    elif options.json:
        print(json.dumps([describe(name) for name in SCENARIOS]))
    else:
        for name, module in SCENARIOS.items():
            print(f"{name:25} {module.__doc__.splitlines()[0]}")


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"error: {error}")
