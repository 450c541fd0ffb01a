"""Fixtures: a browser, a hub, an identity provider and the demo."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

import pytest
from provider import Provider
from selenium import webdriver

sys.path.append(str(Path(__file__).parents[1] / "Conformance"))
import hub as conformance_hub  # noqa: E402  (it belongs to another suite)

DEMO = Path(__file__).parents[2] / "Tools/demo.py"


class Demo:
    """The demo with a running cluster. The demo exits if its cluster fails to start."""

    def __init__(self, program, directory):
        self.program = program
        self.directory = directory
        self.os_upgrade = directory / "os-upgrade.yaml"
        self.process = subprocess.Popen(
            [sys.executable, DEMO, "--directory", directory], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            text=True)
        #: The addresses that the demo prints, by their titles.
        self.addresses = {}
        for line in self.process.stdout:
            if found := re.match(r"  (\w.*?) +(https?://\S+)$", line):
                self.addresses[found[1]] = found[2]
            if line.startswith("Ctrl-C"):
                break
        assert self.addresses, "the demo has exited without a cluster"

    def stop(self):
        self.process.terminate()
        assert self.process.wait(120) == 0

    def corbel(self, *arguments):
        environment = os.environ | {"CORBEL_KUBECONFIG": str(self.directory / "hub.kubeconfig")}
        return subprocess.run(
            [self.program, *arguments], check=True, stdout=subprocess.PIPE, text=True, env=environment).stdout

    def screenshot(self, browser, name):
        """Saves a screenshot of the page if `SCREENSHOTS` names a directory."""
        if directory := os.environ.get("SCREENSHOTS"):
            height = browser.execute_script("return document.documentElement.scrollHeight")
            browser.set_window_size(1280, max(800, height + 140))
            browser.save_screenshot(str(Path(directory) / f"{name}.png"))


@pytest.fixture(scope="session")
def demo(tmp_path_factory):
    demo = Demo(conformance_hub.program(), tmp_path_factory.mktemp("demo"))
    yield demo
    demo.stop()


@pytest.fixture
def hub(tmp_path):
    server = conformance_hub.Hub(conformance_hub.program(), tmp_path)
    yield server.start()
    server.kill()


@pytest.fixture
def provider(tmp_path):
    provider = Provider(tmp_path)
    yield provider
    provider.stop()


@pytest.fixture
def browser():
    """Headless Chromium. It accepts any certificate, since no browser knows the hub's CA."""
    options = webdriver.ChromeOptions()
    for argument in ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--window-size=1280,900"]:
        options.add_argument(argument)
    options.accept_insecure_certs = True
    driver = webdriver.Chrome(options=options, service=webdriver.ChromeService("/usr/bin/chromedriver"))
    yield driver
    driver.quit()


@pytest.fixture
def wait(browser):
    """Waits for a condition to hold, and otherwise fails with the text of the page."""

    def until(seconds, condition, description):
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            try:
                if condition():
                    return
            except Exception:  # The page was replaced while it was read.
                pass
            time.sleep(0.2)
        page = browser.find_element("tag name", "body").text
        raise AssertionError(f"not within {seconds} s: {description}; the page says:\n{page}")

    return until
