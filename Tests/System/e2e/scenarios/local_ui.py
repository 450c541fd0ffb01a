"""A technician sets up a host without a hub in a browser, pairs it, holds an update back, and resets it.

With QUICK=1 it runs without Kubernetes. The screenshots are in SCREENSHOTS, or in .build/screenshots/local-ui."""

import hashlib
import json
import os
import re
import ssl
import tarfile
import time
from contextlib import contextmanager

from corbel_dev.lab import network, systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import control_plane, first_wait
from corbel_dev.lab.shell import PROJECT, LabError
from corbel_dev.lab.shell import run as run_command

from ..scenario import NEXT_SYSTEM, Scenario

ON_REQUEST = True
QUICK = bool(os.environ.get("QUICK"))
SYSTEMS = [] if QUICK else [NEXT_SYSTEM]
PORT, PASSWORD = 5080, "kept-from-every-log"


def run(test: Scenario):
    host = test.lab.add_host(user_data={"corbel": {"name": "host-1"}, "users": users()})
    with browser(test) as page:
        page.url = f"https://{host.address}:{PORT}"
        for step in [access, settings, pairing, diagnostics, hold, shells, reboot, *([] if QUICK else [update]), reset]:
            step(test, page, host)
            test.check(step.__doc__, True)


def users() -> list[dict]:
    hashed = run_command("openssl", "passwd", "-6", "-stdin", input=PASSWORD).strip()
    ada, *others = [{"name": user, "passwd": hashed, "lock_passwd": False} for user in ["ada", "bob", "eve"]]
    return [ada | {"groups": ["corbel-admin"]}, *others]


@contextmanager
def browser(test: Scenario):
    # Only the scenarios with a browser run with the packages of the browser tests.
    os.environ.setdefault("SCREENSHOTS", str(PROJECT / ".build/screenshots" / test.lab.directory.name))
    from ...browser.console import Console

    page = Console(test.lab.directory)
    try:
        yield page
        problems = page.findings + page.errors()
        test.check("no page has a problem with its layout, labels or scripts", not problems, "\n".join(problems))
    finally:
        page.screenshot("last")
        page.driver.quit()


def fingerprint(host: Host) -> str:
    try:
        certificate = ssl.get_server_certificate((host.address, PORT), timeout=3)
    except OSError as error:
        raise LabError(f"the local UI does not respond: {error}") from None
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate)).hexdigest()


def agent(host: Host) -> str:
    return host.run("systemctl", "show", "--property=MainPID", "--value", "corbel-agent").strip()


def expect_start(test: Scenario, host: Host, boots: int):
    test.expect(
        "the screen shows the fingerprint of the local UI",
        lambda: (len(host.boots) > boots and fingerprint(host) in host.run("cat", "/run/corbel.issue"), ""),
    )
    test.expect("the host has its users", lambda: ("$6$" in host.run("getent", "shadow", "eve"), ""))


def sign_in(page, user: str = "ada", password: str = PASSWORD):
    page.forget()
    # Chromium drops its requests when the lab's network changes, as it does with each boot of a host.
    page.wait("the sign-in page loads", lambda: page.open("/") or page.offers("Sign in"), 120)
    page.submit({"User": user, "Password": password}, "Sign in")


def submit(page, values: dict, button: str, result: str, screenshot: str = ""):
    page.submit(values, button)
    page.see(result)
    if screenshot:
        page.inspect(screenshot)


def reload_until(page, path: str, text: str):
    page.wait(f'{path} says "{text}"', lambda: page.open(path) or text in page.text(), 120)


def keep(page):
    page.wait("the change is kept", lambda: page.click("Keep the change") or "The change is kept" in page.text(), 60)


def access(test: Scenario, page, host: Host):
    """only usable accounts sign in, guessing locks a user out, and only administrators change the host"""
    expect_start(test, host, 0)
    for options in [["--lock"], ["--unlock", "--expiredate", "2020-01-01"]]:
        host.run("usermod", *options, "eve")
        sign_in(page, "eve")
        page.see("locked or expired")
    host.run("usermod", "--expiredate", "", "eve")
    for user in ["root", "eve", "eve", "eve"]:
        sign_in(page, user, "wrong")
        page.see("password is wrong")
    submit(page, {"Password": PASSWORD}, "Sign in", "Too many attempts", "sign-in")
    sign_in(page, "bob")
    page.open("/host/reboot")
    assert page.http_status == 403, page.text()
    page.press("Signed in as bob")
    page.click("Sign out")
    submit(page, {"User": "ada", "Password": PASSWORD}, "Sign in", "Not paired", "overview-new")


def settings(test: Scenario, page, host: Host):
    """a confirmed change stays, and one that cuts the browser off is undone"""
    page.click("Network and time", "Edit DNS and time servers")
    submit(page, {"DNS servers": "nonsense"}, "Try the change", "must be an IP address", "servers")
    submit(page, {"DNS servers": "192.0.2.53", "Time servers": "192.0.2.123"}, "Try the change", "Confirm", "trial")
    keep(page)
    assert "192.0.2.53" in host.run("resolvectl", "dns")
    page.click("Revert", within="DNS servers")
    keep(page)
    assert "192.0.2.53" not in host.run("resolvectl", "dns")
    # A valid time would set the clock of this machine.
    page.click("Set the clock")
    submit(page, {"Time in UTC": "noon"}, "Set the clock", "Enter a time", "clock")

    page.click("Cancel", "Edit the proxy and CAs")
    page.inspect("proxy")
    page.submit({"Proxy": f"http://{network.HUB_ADDRESS}:9", "User": "shop", "Password": PASSWORD}, "Try the change")
    test.expect("the proxy is on trial", lambda: (host.path("/run/corbel/proxy.env").exists(), ""))
    page.click("Hub", "Check the connection")
    submit(page, {"URL of the hub": test.lab.hub.url}, "Check", "Proxy Failed", "check-proxy")
    page.click("Network and time", "Undo it")
    reload_until(page, "/host/network", "a user has undone it")

    page.click("Edit", within="eth0")
    submit(page, {"Use DHCP": False, "Static addresses": "198.51.100.11"}, "Try the change", "prefix", "interface")
    page.submit({"Static addresses": "198.51.100.11/24"}, "Try the change")
    test.expect("the host loses its address", lambda: (host.address not in host.run("ip", "address"), ""))
    test.expect("it gets it back", lambda: (host.address in host.run("ip", "address"), ""))
    reload_until(page, "/host/network", "no browser confirmed it")
    page.inspect("network")


def pairing(test: Scenario, page, host: Host):
    """the host pairs only with the hub that has the fingerprint"""
    hub = test.lab.hub
    page.click("Hub", "Check the connection")
    for url, result in [
        ("https://hub.invalid", "DNS Failed"),
        (f"https://{network.HUB_ADDRESS}:9", "Connection Failed"),
        (hub.url, "TLS OK"),
    ]:
        submit(page, {"URL of the hub": url}, "Check", result)
    created = hub.attempt("token", "create")
    token, ca = created.stdout.strip(), re.search("fingerprint is ([0-9a-f]{64})", created.stderr)[1]
    page.click("Hub", "Pair with a hub")
    submit(page, {"URL of the hub": hub.url, "CA fingerprint": 64 * "0"}, "Pair", "another fingerprint", "pair")
    assert "hub" not in json.loads(host.run("cat", "/var/lib/corbel/agent.json"))
    wrong = token[:-1] + ("1" if token.endswith("0") else "0")
    for text, state in [(wrong, "Approve it in the console"), (token, "Connected")]:
        page.open("/host/hub/pair")
        submit(page, {"URL of the hub": hub.url, "CA fingerprint": ca, "Registration token": text}, "Pair", "restarts")
        reload_until(page, "/host/hub", state)
        assert page.script("return document.querySelector('.qr-code').naturalWidth") > 0
        page.inspect(f"hub-{state.split()[0].lower()}")


def diagnostics(test: Scenario, page, host: Host):
    """the logs, the support bundle and the audit log are there, without passwords"""
    submit(page, {}, "Logs", "registered with the hub", "logs")
    with tarfile.open(page.download("Download a support bundle", "host-1-support.tar")) as bundle:
        text = b"".join(bundle.extractfile(file).read() for file in bundle).decode()
    assert "boot variables" in text and PASSWORD not in text + host.run("journalctl", "--no-pager")
    submit(page, {}, "Audit log", "another fingerprint", "audit")
    submit(page, {}, "Failed sign-ins", "Wrong password")


def hold(test: Scenario, page, host: Host):
    """a hold needs a reason"""
    page.click("Updates")
    submit(page, {"Reason": " "}, "Hold updates", "A value is required")
    submit(page, {"Reason": "Stocktaking", "For": "1 day"}, "Hold updates", "Updates are held", "hold")
    test.expect("the hub shows it", lambda: ("Stocktaking" in test.lab.hub.corbel("get", "eh", "-o", "wide"), ""))


def shells(test: Scenario, page, host: Host):
    """the site can forbid shells, and allow them again"""
    page.click("Remote shells")
    for button, result, banned in [("Forbid shells", "are forbidden", True), ("Allow shells", "allows shells", False)]:
        submit(page, {}, button, result, "shells")
        assert ("shell-forbidden" in host.run("ls", "/var/lib/corbel")) == banned


def reboot(test: Scenario, page, host: Host):
    """the certificate, the settings and the hold survive a reboot"""
    before, boots = fingerprint(host), len(host.boots)
    page.click("Overview", "Reboot")
    page.inspect("reboot")
    page.click("Reboot")
    expect_start(test, host, boots)
    assert fingerprint(host) == before
    assert "192.0.2.123" in host.run("systemd-analyze", "cat-config", "systemd/timesyncd.conf")
    sign_in(page)
    page.see("Stocktaking")
    if QUICK:
        page.click("Updates", "Lift the hold")
        page.see("The hold is lifted")


def update(test: Scenario, page, host: Host):
    """an approved update waits for the hold, and continues without the hub when it is lifted"""
    test.create_cluster([control_plane([host])])
    boots = len(host.boots)
    change = test.propose(test.lab.system_change(systems.system(**NEXT_SYSTEM)))
    test.approve(change, "--downtime")
    test.expect("the update waits", lambda: ("Stocktaking" in (wait := first_wait(test.current(change))), wait))
    assert "Stocktaking" in test.lab.hub.corbel("explain", "clusterupdate", name(change))
    test.expect(
        "the host prepares",
        lambda: (field(test.host_machines(), host.name, "status", "task", "phase") == "Prepared", ""),
        600,
    )
    test.lab.hub.kill()
    time.sleep(45)
    sign_in(page)
    reload_until(page, "/host", "Unreachable")
    assert "Prepared" in page.text() and len(host.boots) == boots, page.text()
    page.inspect("overview-held")
    page.click("Updates", "Lift the hold")
    expect_start(test, host, boots)
    test.lab.hub.start()
    test.expect_phase(change)


def reset(test: Scenario, page, host: Host):
    """a reset needs the host's name, and leaves neither a hub nor Kubernetes"""
    boots = len(host.boots)
    sign_in(page)
    page.click("Reset")
    submit(page, {"Type host-1 to confirm": "host-2"}, "Reset", "That did not work", "reset")
    submit(page, {"Type host-1 to confirm": "host-1"}, "Reset", "Resetting")
    expect_start(test, host, boots)
    sign_in(page)
    page.see("Not paired")
    assert not host.path("/etc/kubernetes/admin.conf").exists()
