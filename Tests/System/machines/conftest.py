"""Starts all selected tests that use `site` at once, each in a thread. pytest then collects their outcomes in order.

Such a test takes no other fixture, and waits until there is room for its machine."""

import os
import shutil
import threading
from concurrent.futures import Future

import pytest

from corbel_dev.lab.shell import PROJECT

pytest.register_assert_rewrite("disk_check", "histories", "testbed")
from .testbed import Site, settle  # noqa: E402

# The consoles, the disks and the hub of the last run.
DIRECTORY = PROJECT / ".build/machines"
OUTCOME = pytest.StashKey[Future]()
SUMMARY = pytest.StashKey[list]()


@pytest.fixture(scope="session")
def site(request):
    shutil.rmtree(DIRECTORY, ignore_errors=True)
    DIRECTORY.mkdir(parents=True)
    site = Site(DIRECTORY, machines=int(os.environ.get("MACHINES") or 2))
    request.config.stash[SUMMARY] = site.summary
    for item in request.session.items:
        if "site" in item.fixturenames:
            item.stash[OUTCOME] = Future()
            parameters = item.callspec.params if hasattr(item, "callspec") else {}
            arguments = (item.stash[OUTCOME], item.function, site)
            threading.Thread(target=settle, args=arguments, kwargs=parameters, daemon=True).start()
    yield site
    site.hub.kill()


def pytest_pyfunc_call(pyfuncitem):
    if OUTCOME in pyfuncitem.stash:
        pyfuncitem.stash[OUTCOME].result()
        return True


def pytest_terminal_summary(terminalreporter, config):
    for line in config.stash.get(SUMMARY, []):
        terminalreporter.write_line(line)
