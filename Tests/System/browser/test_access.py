"""Who gets in, and what each user sees."""

import pytest

from . import catalogue
from .crawl import crawl
from .fleet import API, PASSWORD, PROJECT, SHOPS, slots_of
from .provider import Provider

NEW_PASSWORD = {"New password": PASSWORD, "Repeat the password": PASSWORD}


def test_the_first_visit_leads_from_the_one_time_code_to_a_cluster(browser, new_hub):
    browser.open("/")
    browser.inspect("first-visit")
    browser.click("Set up the administrator")
    browser.submit({"One-time code": "bad", "Password": PASSWORD, "Repeat the password": PASSWORD}, "Set the password")
    assert browser.field("One-time code").get_attribute("aria-invalid") == "true"
    browser.inspect("setup-refused")
    browser.set_up(new_hub.log.read_text())
    assert browser.texts("[aria-current=step] strong") == ["Add hosts"]
    browser.inspect("first-steps")

    browser.click("Add hosts", "Create a token", "Create token")
    assert browser.value("Registration token") in browser.text("Registration token")
    browser.inspect("token-created")
    browser.click("Add hosts", "Register by ID")
    browser.submit({"Host name": "first", "Pairing code": "3f5a-91c2-07be-44d1-a8e0"}, "Register")
    host = new_hub.call("GET", f"{API}/namespaces/default/edgehosts/first")
    new_hub.report_host(host, "192.0.2.11", slots_of("12.11.0"))
    browser.click("Fleet")
    assert browser.texts("[aria-current=step] strong") == ["Choose a profile"]

    browser.click("Open profiles")
    browser.inspect("profiles-empty")
    browser.click("Import")
    browser.submit({"Paste a profile": catalogue.documents(catalogue.objects())}, "Import")
    browser.see("Import finished")
    browser.click("Fleet")
    assert browser.texts("[aria-current=step] strong") == ["Create a cluster"]

    browser.click("Create cluster")
    browser.submit({"Name": "shop", "Profile": "shop-platform 2.4.0"}, "Next")
    browser.click("Next")
    browser.fill({"first": True}, within="Control plane")
    browser.click("Next", "Show the plan", "Create the cluster")
    assert (browser.path, browser.status) == ("/clusters/default/shop", "Provisioning")
    browser.inspect("cluster-provisioning")


def test_signing_out_ends_the_session(console):
    console.forget()
    console.open("/hosts")
    console.inspect("sign-in")
    console.submit({"User": "admin", "Password": "not the password"}, "Sign in")
    console.see("Signing in failed")
    console.submit({"Password": PASSWORD}, "Sign in")
    assert console.path == "/hosts"

    [cookie] = console.driver.get_cookies()
    console.press("Signed in as admin")
    console.click("Sign out")
    console.use_cookie(f"{cookie['name']}={cookie['value']}")
    console.open("/hosts")
    assert console.texts("h1") == ["Sign in"], "a copy of the cookie is worthless"


@pytest.fixture
def provider(tmp_path):
    provider = Provider(tmp_path)
    yield provider
    provider.stop()


def test_signing_in_at_the_page_of_an_identity_provider(browser, new_hub, provider):
    # The hub sends no requests to loopback, except to the issuer in its own options.
    new_hub.stop()
    new_hub.options = ["--oidc-issuer-url", provider.url, "--oidc-client-id", "kubectl"]
    console = browser
    console.use_cookie(new_hub.start().set_password())
    console.open("/")
    console.click("Settings", "Single sign-on")
    console.submit(
        {
            "Issuer URL": provider.url,
            "Client ID": "corbel",
            "CA bundle": provider.certificate.read_text(),
            "User name claim": "sub",
        },
        "Turn on",
    )
    console.see("Single sign-on is saved")
    console.forget()
    console.open("/hosts")
    [button] = [text for text in console.texts("a") if text.startswith("Sign in with")]
    console.click(button, "Continue as ada")
    console.wait("the provider's user is signed in", lambda: console.user == "oidc:ada")
    assert console.path == "/hosts", "the requested page is open"


def test_a_read_only_user_is_offered_no_change_and_can_make_none(console, fleet):
    console.click("Settings", "Users", "Create user")
    console.submit({"User name": "vera", **NEW_PASSWORD}, "Create user")
    console.click("Grant role")
    console.submit({"Project": PROJECT, "view": True}, "Grant role")
    console.sign_in("vera")

    pages = {}
    start = {"fleet": "/", "update": f"/updates/{PROJECT}/{fleet.shops['bremen'].update}"}
    for name, _ in crawl(console, start):
        pages[name] = console.texts("main form[method=post] button:not([aria-hidden])")
    assert {"cluster-pools", "host", "profile", "pack"} < set(pages)
    assert not {"audit", "system", "settings-users"} & set(pages)
    own = {"settings-account-password", "settings-account-second-factor", "settings-api-keys-new", "cluster-kubeconfig"}
    assert {name for name, buttons in pages.items() if buttons} == own

    console.open(f"/hosts/{PROJECT}/aachen-1/labels")
    if console.offers("Save"):
        console.submit({"Labels": "taken=over"}, "Save")
    assert console.http_status == 403
    assert "taken" not in fleet.call("GET", f"{API}/namespaces/{PROJECT}/edgehosts/aachen-1")["metadata"]["labels"]


def test_a_second_tenant_sees_nothing_of_the_first(console, fleet):
    console.click("System", "Tenants", "Create tenant")
    console.submit({"Name": "acme", "User name": "alice", **NEW_PASSWORD}, "Create tenant")
    console.see("alice can sign in to the tenant acme")
    console.sign_in("alice", tenant="acme")
    console.click("Settings", "Create project")
    console.submit({"Name": "berlin"}, "Create project")
    console.see("The project berlin is created")

    secrets = [*SHOPS, PROJECT, "shop-platform", "longhorn", "depot-1", "Ada Brandt", "bakeries", "charts.example.com"]
    pages = set()
    for name, address in crawl(console, {"fleet": "/"}):
        pages.add(name)
        markup = console.driver.page_source
        assert not [secret for secret in secrets if secret in markup], address
    assert {"audit", "settings-users", "registration"} < pages and "system" not in pages

    for address in [
        f"/?project={PROJECT}",
        f"/clusters/{PROJECT}/aachen",
        f"/hosts/{PROJECT}/aachen-1",
        "/system",
        f"/profiles/{PROJECT}/checkout-3.1.0",
        "/settings/users/ada/edit",
        "/system/tenants",
    ]:
        console.open(address)
        assert console.http_status in (403, 404), address
    console.inspect("not-allowed")
