"""Makes a test of each scenario that the variable SCENARIO names, or else of each usual one."""

import os

import pytest

from corbel_dev.lab import requirements
from corbel_dev.lab.shell import LabError

from . import catalogue


def pytest_generate_tests(metafunc):
    try:
        requirements.check()
        metafunc.parametrize("name", catalogue.select(os.environ.get("SCENARIO", "").split()))
    except LabError as error:
        raise pytest.Collector.CollectError(str(error)) from None
