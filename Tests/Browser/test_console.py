"""The console in a real browser with the demo: three machines, and a change that a user reviews and approves."""

import json
import subprocess

from selenium.webdriver.common.by import By

#: A page polls for changes every three seconds, but on a slow machine everything else takes time.
TIMEOUT = 60
#: Three machines install another operating system, one after the other.
ROLLOUT_TIMEOUT = 1800


def texts(browser, selector):
    return [element.text for element in browser.find_elements(By.CSS_SELECTOR, selector)]


def overflowing_on_a_phone(browser):
    """Returns the text of the parts of a page that need horizontal scrolling on a phone."""
    browser.execute_cdp_cmd(
        "Emulation.setDeviceMetricsOverride", {"width": 390, "height": 800, "deviceScaleFactor": 1, "mobile": True})
    hidden = browser.execute_script(
        "return [...document.querySelectorAll('html, .scroll')].filter(part => part.scrollWidth > part.clientWidth)"
        ".map(part => part.innerText)")
    browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
    return hidden


def test_the_web_application_opens_at_the_address_that_the_demo_prints(browser, demo):
    assert all("://127.0.0.1:" in address for address in demo.addresses.values())
    browser.get(demo.addresses["Web application"])
    pod, node = texts(browser, "dd")
    assert pod.startswith("web-") and node.startswith("host-")
    demo.screenshot(browser, "web-application")


def test_a_change_is_reviewed_approved_and_followed(browser, wait, demo):
    browser.get(demo.addresses["Console"])
    wait(TIMEOUT, lambda: texts(browser, ".clusters h2 a") == ["shop-1"], "the cluster is listed")
    wait(TIMEOUT, lambda: "Healthy" in texts(browser, ".clusters .badge"), "it is healthy")
    assert len(browser.find_elements(By.CSS_SELECTOR, ".square.success")) == 3
    assert "#" not in browser.current_url, "the token is gone from the address"

    # The page is open while another client requests the next operating system.
    demo.corbel("apply", "-f", demo.os_upgrade, "--no-wait")
    wait(TIMEOUT, lambda: "Waiting for approval" in texts(browser, ".clusters .badge"), "the change appears by itself")
    demo.screenshot(browser, "fleet")
    browser.find_element(By.LINK_TEXT, "shop-1").click()
    demo.screenshot(browser, "cluster")
    browser.find_element(By.LINK_TEXT, "A change requires approval").click()
    wait(TIMEOUT, lambda: browser.find_elements(By.CSS_SELECTOR, "rect.expected"), "the forecast is drawn")
    assert "This affects 3 hosts in this order" in browser.find_element(By.TAG_NAME, "main").text
    demo.screenshot(browser, "approval")
    assert overflowing_on_a_phone(browser) == []
    browser.find_element(By.CSS_SELECTOR, "button.primary").click()

    # A host's bar starts only after it has downloaded the system and written its slot.
    wait(ROLLOUT_TIMEOUT, lambda: browser.find_elements(By.CSS_SELECTOR, "rect.actual"),
         "the actual progress is drawn beside it")
    demo.screenshot(browser, "in-progress")
    wait(ROLLOUT_TIMEOUT, lambda: "Completed" in texts(browser, "h1 .badge"), "the rollout completes")
    demo.screenshot(browser, "completed")

    update = json.loads(demo.corbel("get", "clusterupdates", "-o", "json"))
    objects = update.get("items", [update])
    assert {item["spec"]["approval"]["by"] for item in objects if "approval" in item["spec"]} == {"corbel:admin"}


def test_a_plan_that_changed_in_the_meantime_cannot_be_approved(browser, wait, hub):
    def write(impact):
        update = {
            "apiVersion": "corbel.dev/v1alpha1", "kind": "ClusterUpdate",
            "metadata": {"name": "shop-1-2-b", "namespace": "default"},
            "spec": {"clusterName": "shop", "fromRevision": "shop-1-1-a", "toRevision": "shop-1-2-b",
                     "plan": {"impact": impact}},
        }
        # Only the hub itself may plan an update.
        subprocess.run(
            ["kubectl", "--kubeconfig", hub.kubeconfig, "--as=system:corbel", "--as-group=system:masters", "apply",
             "--server-side", "-f", "-"], check=True, input=json.dumps(update), text=True, capture_output=True)

    write("Reboot")
    browser.get(sign_in_url(hub).replace("/session", "/session?to=/console/updates/default/shop-1-2-b"))
    wait(TIMEOUT, lambda: browser.find_elements(By.CSS_SELECTOR, "button.primary"), "the change can be approved")
    write("Repave")
    wait(TIMEOUT, lambda: "This has changed" in " ".join(texts(browser, "footer")),
         "the page says that the plan has changed")
    assert not browser.find_element(By.CSS_SELECTOR, "button.primary").is_enabled()
    browser.refresh()
    browser.find_element(By.CSS_SELECTOR, "button.primary").click()
    wait(TIMEOUT, lambda: "Approved" in texts(browser, "h1 .badge"), "the plan that was shown is approved")


def test_the_address_in_a_qr_code_leads_to_the_approval_of_a_host(browser, wait, hub):
    browser.get(f"{hub.url}/console/hosts/default/host-5cg1234xyz/3f5a91c207be44d1a8e0")
    browser.find_element(By.ID, "token").send_keys(hub.token() + "\n")
    wait(TIMEOUT, lambda: texts(browser, "main code") == ["3f5a-91c2-07be-44d1-a8e0"], "the page shows the code")
    assert overflowing_on_a_phone(browser) == []
    browser.find_element(By.CSS_SELECTOR, "main button").click()
    wait(TIMEOUT, lambda: "The host is approved" in " ".join(texts(browser, ".notice")), "the host is approved")


def sign_in_url(hub):
    """Returns a URL that signs the administrator in."""
    command = [hub.program, "console", "--data-dir", hub.data]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def test_a_page_shows_its_age_while_the_hub_is_unreachable(browser, wait, hub):
    browser.get(sign_in_url(hub))
    wait(TIMEOUT, lambda: "There are no clusters yet" in texts(browser, "h2"), "an empty hub explains the first steps")
    hub.stop()
    wait(TIMEOUT, lambda: "The hub is unreachable" in " ".join(texts(browser, "footer")), "the page reports it")
    hub.start()
    wait(TIMEOUT, lambda: not browser.find_element(By.TAG_NAME, "footer").is_displayed(),
         "the page is up to date again")


def test_signing_out_ends_the_session(browser, wait, hub):
    browser.get(sign_in_url(hub))
    wait(TIMEOUT, lambda: browser.find_elements(By.CSS_SELECTOR, "header .user"), "the user is signed in")
    browser.find_element(By.CSS_SELECTOR, "header button").click()
    wait(TIMEOUT, lambda: browser.find_elements(By.ID, "token"), "the user is signed out")
    browser.get(hub.url + "/")
    wait(TIMEOUT, lambda: browser.find_elements(By.ID, "token"), "the root address leads to the sign-in page")
    browser.find_element(By.ID, "token").send_keys(hub.token() + "x\n")
    wait(TIMEOUT, lambda: "This token is not accepted" in browser.find_element(By.TAG_NAME, "main").text,
         "a wrong token is rejected")


def test_signing_in_at_the_page_of_an_identity_provider(browser, wait, hub, provider):
    # The restarted hub has the same port, so the redirect URL stays valid.
    hub.stop()
    hub.options = [
        "--oidc-issuer-url", provider.url, "--oidc-client-id", "corbel", "--oidc-ca-file", provider.certificate,
        "--oidc-redirect-url", f"{hub.url}/console/session/oidc/callback"]
    hub.start()
    browser.get(f"{hub.url}/console/hosts")
    for link in ["Sign in with", "Continue as ada"]:
        wait(TIMEOUT, lambda: browser.find_elements(By.PARTIAL_LINK_TEXT, link), f"the page has the link \"{link}\"")
        browser.find_element(By.PARTIAL_LINK_TEXT, link).click()
    wait(TIMEOUT, lambda: texts(browser, "header .user") == [f"{provider.url}#ada"], "the provider's user is signed in")
    assert browser.current_url == f"{hub.url}/console/hosts", "the requested page is open"
