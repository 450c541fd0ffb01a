"""The addresses that the demo prints."""

import re
import subprocess
import sys

import pytest

pytestmark = pytest.mark.demo


@pytest.fixture
def printed(tmp_path):
    """What the demo prints once its cluster runs. It exits if the cluster fails to start."""
    command = [sys.executable, "-m", "corbel_dev.demo", "--directory", tmp_path]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as demo:
        text = ""
        while "Ctrl-C" not in text and (line := demo.stdout.readline()):
            text += line
        assert "Ctrl-C" in text, "the demo has exited without a cluster"
        yield text
        demo.terminate()
        assert demo.wait(120) == 0


def test_the_addresses_that_the_demo_prints_work(printed, browser):
    addresses = dict(re.findall(r"^  (\w.*?) +(https?://127\.0\.0\.1:\S+)", printed, re.MULTILINE))
    browser.driver.get(addresses["Web application"])
    pod, node = browser.texts("dd")
    assert pod.startswith("web-") and node.startswith("host-")
    browser.driver.get(addresses["Prometheus"] + "/-/ready")
    browser.see("Ready")

    browser.forget()
    browser.driver.get(addresses["Console"])
    browser.set_up(printed)
    browser.see("3 of 3 ready", within="shop-1")

    browser.driver.get(addresses["Local UI"])
    user, password = re.search(r"as (\w+) with the password (\S+)", printed).groups()
    browser.submit({"User": user, "Password": password}, "Sign in")
    browser.see("shop-1")
