"""Runs scenarios on real Kubernetes, each in a new lab. `make e2e` calls it; see docs/development/lab.md.

It prints a line for each expectation, and exits with 0 only if all of them held."""

import argparse
import importlib
import json
import shutil
import sys
import time
from pathlib import Path

from lab import distribution, programs, requirements, systems
from lab.isolation import INTERRUPTED, isolated
from lab.lab import FIRST_VERSION, Lab, claim_directory
from lab.shell import PROJECT, LabError
from scenario import Scenario

RUNS = PROJECT / ".build/e2e"
SCENARIOS = {
    path.stem.replace("_", "-"): importlib.import_module(f"scenarios.{path.stem}")
    for path in sorted(Path(__file__).with_name("scenarios").glob("*.py"))
}
# Fields of agent.json. Most scenarios would learn nothing from a host that stays healthy for longer.
SHORT_PERIODS = {"healthSeconds": 3, "settleSeconds": 3, "trialSeconds": 12}
# These use the files, processes or values of kubeadm, or a second version of Kubernetes.
ONLY_KUBEADM = {
    "bad-settings", "certificate-renewal", "cis", "damaged-files", "etcd-full", "forecasts", "kubernetes-upgrade",
    "kubernetes-upgrade-broken", "quickstart", "reference-site", "rehearsal", "repair", "restore", "rotate-ca",
    "site-operations", "site-properties", "snapshots", "soak", "storage-gates", "system-pod-failure", "update-kinds",
    "without-kube-proxy",
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help="the scenarios to run (default: all usual ones)")
    parser.add_argument("--list", action="store_true", help="list the scenarios")
    parser.add_argument("--json", action="store_true", help="list them for `make qualify`")
    parser.add_argument("--images-only", action="store_true", help="only build the images that the scenarios need")
    options = parser.parse_args()
    if options.json:
        print(json.dumps([describe(name) for name in SCENARIOS]))
        return 0
    if options.list:
        for name, module in SCENARIOS.items():
            print(f"{name:20} {module.__doc__.splitlines()[0]}")
        return 0
    if unknown := [name for name in options.names if name not in SCENARIOS]:
        raise LabError(f"there is no scenario {', '.join(unknown)}. Choose from: {', '.join(SCENARIOS)}")
    requirements.check()
    usual = [name for name, module in SCENARIOS.items() if not getattr(module, "ON_REQUEST", False)]
    # Canonical Kubernetes supports neither a custom installation path nor the overlay.
    unsupported = {"agent-mode", "overlay"} if distribution.NAME == "canonical" else set()
    names = options.names or [name for name in usual if name not in unsupported]
    if not distribution.IS_KUBEADM and (unfit := sorted(ONLY_KUBEADM.intersection(names))):
        if options.names:
            raise LabError(f"only kubeadm can run {', '.join(unfit)}")
        print(f"not run, since they are written for kubeadm: {' '.join(unfit)}")
        names = [name for name in names if name not in unfit]
    if options.images_only:
        for name in names:
            build_images(SCENARIOS[name])
        return 0
    failed = [name for name in names if not passes(name)]
    if failed:
        print(f"failed: {' '.join(failed)}")
    return 1 if failed else 0


def describe(name: str) -> dict:
    module = SCENARIOS[name]
    return {
        "name": name, "onRequest": getattr(module, "ON_REQUEST", False), "isSmall": getattr(module, "IS_SMALL", False),
        "blocker": module.blocker() if hasattr(module, "blocker") else "",
    }


def build_images(module) -> systems.Kubernetes:
    """Builds those that are not in the cache, and returns the Kubernetes that the scenario starts with."""
    programs.helm()
    for arguments in [{"version": FIRST_VERSION}, *getattr(module, "SYSTEMS", [])]:
        systems.system(**arguments)
    for version in getattr(module, "KUBERNETES_IMAGES", []):
        systems.kubernetes(version)
    return systems.kubernetes(runtime=not getattr(module, "STARTS_WITH_OS_RUNTIME", False))


def passes(name: str) -> bool:
    module, directory = SCENARIOS[name], RUNS / name
    print(f"{name}: {module.__doc__.splitlines()[0]}")
    # The lab has no route to the package archives.
    print("         building images", flush=True)
    first = build_images(module)

    def in_lab(groups: list[Path]) -> int:
        with Lab(directory, groups) as lab:
            if not getattr(module, "REAL_PERIODS", False):
                lab.agent_settings = SHORT_PERIODS
            if getattr(module, "EMPTY_HUB", False):
                lab.hub.start()
            elif not getattr(module, "STARTS_ITS_HUB", False):
                lab.start_hub(first)
            return 0 if Scenario(lab).play(module.run) else 1

    start = time.monotonic()
    with claim_directory(directory):
        # Unlike `run`, this function of a scenario has the machine's network.
        if hasattr(module, "prepare"):
            module.prepare(directory)
        code = isolated(in_lab)
    if code == INTERRUPTED:
        raise KeyboardInterrupt
    seconds = time.monotonic() - start
    if code != 0:
        # A second attempt must not remove the logs of the first.
        logs = directory.with_suffix(".failed")
        shutil.rmtree(logs, ignore_errors=True)
        directory.rename(logs)
        print(f"{name}: FAILED after {seconds:.0f} s. The logs are in {logs}\n")
        return False
    shutil.rmtree(directory)
    print(f"{name}: passed in {seconds:.0f} s\n")
    return True


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(INTERRUPTED)
