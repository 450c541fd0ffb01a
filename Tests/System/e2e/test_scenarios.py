"""Runs each scenario in a new lab, and prints a line for each expectation. `make e2e` calls it."""

import os
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest

from corbel_dev.lab.isolation import INTERRUPTED, isolated
from corbel_dev.lab.lab import Lab, claim_directory
from corbel_dev.lab.shell import PROJECT, LabError

from .catalogue import SCENARIOS, build_images
from .scenario import Scenario

RUNS = PROJECT / ".build/e2e"
# Fields of agent.json. Most scenarios would learn nothing from a host that stays healthy for longer.
SHORT_PERIODS = {"healthSeconds": 3, "settleSeconds": 3, "trialSeconds": 12}
# What remains of a run that has passed: its expectations with their figures, its seed, its samples and its logs.
RECORDS = ["*.log", "*.tsv", "*/journal.log"]


@contextmanager
def reporting_lab_errors():
    """Their messages say what to do, and a traceback would bury that."""
    try:
        yield
    except LabError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def test_scenario(name: str):
    module = SCENARIOS[name]
    directory = RUNS / name
    print(f"\n{name}: {module.__doc__.splitlines()[0]}")
    # The lab has no route to the package archives.
    print("         building images", flush=True)
    with reporting_lab_errors():
        first = build_images(module)

    def in_lab(groups: list[Path]) -> int:
        with Lab(directory, groups) as lab:
            if not getattr(module, "REAL_PERIODS", False):
                lab.agent_settings = SHORT_PERIODS
            lab.hub.options = list(getattr(module, "HUB_OPTIONS", []))
            if getattr(module, "EMPTY_HUB", False):
                lab.hub.start()
            elif not getattr(module, "STARTS_ITS_HUB", False):
                lab.start_hub(first)
            return 0 if Scenario(lab).play(module.run) else 1

    with claim_directory(directory):
        # Unlike `run`, this function of a scenario has the machine's network.
        if hasattr(module, "prepare"):
            with reporting_lab_errors():
                module.prepare(directory)
        code = isolated(in_lab)
    if code == INTERRUPTED:
        raise KeyboardInterrupt
    # A second attempt that passes must not remove the logs of the first.
    kept = directory.with_suffix(".failed" if code else ".passed")
    shutil.rmtree(kept, ignore_errors=True)
    if code:
        directory.rename(kept)
        pytest.fail(f"an expectation did not hold. The logs are in {kept}", pytrace=False)
    for file in [file for pattern in RECORDS for file in directory.glob(pattern)]:
        os.renames(file, kept / file.relative_to(directory))
    shutil.rmtree(directory)
    print(f"The measurements and logs are in {kept}")
