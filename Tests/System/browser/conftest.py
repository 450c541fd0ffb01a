"""Fixtures: one browser for all tests, and hubs that the tests share."""

import pytest

from .console import SCREENSHOTS, Console
from .fleet import PROJECT, Fleet, Hub


@pytest.fixture(scope="session")
def browser(tmp_path_factory):
    browser = Console(tmp_path_factory.mktemp("downloads"))
    yield browser
    browser.driver.quit()


def pytest_collection_modifyitems(items):
    """Runs the tests that need only a hub first."""
    items.sort(key=lambda item: [bool(item.get_closest_marker(name)) for name in ["demo", "lab"]])


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    """Fails a test whose pages had errors in the browser's log, or findings of `Console.inspect`."""
    browser = item.funcargs.get("browser")
    try:
        yield
    except Exception:
        if browser and SCREENSHOTS:
            browser.screenshot(f"failed.{item.originalname}")
        raise
    finally:
        if browser:
            findings, browser.findings = browser.findings + browser.errors(), []
            print(*findings, sep="\n")
            # A live page would keep the hub busy, and log errors when it stops.
            browser.driver.get("about:blank")
    assert not (browser and findings), "the pages have the problems below"


@pytest.fixture(scope="session")
def fleet(tmp_path_factory):
    """A hub with a shop in each state; for screenshots, with a few dozen."""
    fleet = Fleet(tmp_path_factory.mktemp("fleet")).start()
    fleet.fill(is_large=bool(SCREENSHOTS))
    yield fleet
    fleet.kill()


@pytest.fixture
def console(browser, fleet):
    """The fleet's first page, as the administrator sees it. The session is reused, since hashing a password is slow."""
    browser.url = fleet.url
    browser.use_cookie(fleet.session)
    browser.open(f"/?project={PROJECT}")
    return browser


@pytest.fixture
def new_hub(browser, tmp_path):
    """A hub that has just started for the first time. The browser has not visited it."""
    hub = Hub(tmp_path).start()
    browser.url = hub.url
    browser.forget()
    yield hub
    hub.kill()
