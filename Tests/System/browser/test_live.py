"""Pages that follow the hub without being reloaded, and the keyboard."""

from selenium.webdriver import Keys

from .fleet import API, PROJECT, manifest

AS_HUB = [("impersonate-user", "system:corbel"), ("impersonate-group", "system:masters")]


def test_a_page_follows_the_hub_and_keeps_the_focus_and_what_was_typed(console, fleet):
    shop = fleet.shops["aachen"]
    console.keys("/", "aach")
    console.wait("the address has the search", lambda: console.path.endswith("search=aach"))
    assert console.texts("tbody td:first-child") == ["aachen"]
    console.script("window.isSameDocument = true")
    try:
        shop.report(**shop.health("degraded"))
        console.see("uses more than 90 % of its disk", within="aachen")
    finally:
        shop.report(**shop.health())
    console.see("Healthy", within="aachen")
    console.keys("en")
    assert console.value("Search clusters") == "aachen" and console.script("return window.isSameDocument")


def test_a_plan_that_changed_in_the_meantime_cannot_be_approved(console, fleet):
    # Only the hub itself may plan an update.
    updates = f"{API}/namespaces/default/clusterupdates"
    fleet.call(
        "POST",
        updates,
        manifest(
            "ClusterUpdate",
            "shop-1-2-b",
            {
                "clusterName": "shop",
                "fromRevision": "shop-1-1-a",
                "toRevision": "shop-1-2-b",
                "plan": {"fromRevision": "shop-1-1-a", "impact": "Reboot"},
                "forecast": {"toRevision": "shop-1-2-b", "refused": {"message": "there is no cluster"}},
            },
        ),
        AS_HUB,
    )
    console.open("/updates/default/shop-1-2-b")
    fleet.call("PATCH", f"{updates}/shop-1-2-b", {"spec": {"plan": {"impact": "Repave"}}}, AS_HUB)
    console.see("This has changed since you opened it")
    [button] = console.script("return test.controls('Approve this change')")
    assert not button.is_enabled()

    # The hub refuses it too, as it must for a browser without scripts.
    console.script("arguments[0].disabled = false", button)
    console.click("Approve this change")
    console.see("the change is no longer the one that was shown")
    assert "Repave" in console.text("Impact")
    console.click("Approve this change")
    assert console.status == "Approved"


def test_a_rollout_is_paused_and_resumed(console, fleet):
    update = f"{API}/namespaces/{PROJECT}/clusterupdates/{fleet.shops['dresden'].update}"
    console.click("Progressing", within="dresden")
    assert {"Download", "Write", "Drain", "Reboot", "Validate"} < set(console.texts(".rollout-legend li"))
    console.click("Pause")
    assert fleet.call("GET", update)["spec"]["paused"]
    console.click("Resume")
    assert not fleet.call("GET", update)["spec"]["paused"]


def test_a_page_shows_its_age_while_the_hub_is_unreachable(browser, new_hub):
    browser.use_cookie(new_hub.set_password())
    browser.open("/")
    new_hub.stop()
    browser.see("The connection to the hub is lost. This page shows the state at")
    browser.inspect("connection-lost")
    new_hub.start()
    browser.wait("the page is up to date again", lambda: browser.texts("#connection") == [""])


def test_the_keyboard_is_enough(console):
    def focused() -> str:
        return console.script("return test.words(document.activeElement.innerText)")

    def tab_to(text: str):
        for _ in range(60):
            console.keys(Keys.TAB)
            assert console.script("return getComputedStyle(document.activeElement).outlineStyle") != "none", focused()
            if focused() == text:
                return
        raise AssertionError(f'the Tab key does not reach "{text}"')

    def enter():
        with console.next_page():
            console.keys(Keys.ENTER)

    tab_to(f"Project {PROJECT}")
    console.keys(Keys.ENTER)
    tab_to("All projects")
    console.keys(Keys.ESCAPE)
    assert focused() == f"Project {PROJECT}" and not console.offers("All projects")
    tab_to("Settings")
    enter()

    console.keys(Keys.TAB)
    assert focused() == "Skip to content"
    console.keys(Keys.ENTER, Keys.TAB)
    assert focused() == "Create project"
    enter()
    console.keys(Keys.TAB, Keys.ENTER)
    tab_to("")
    console.keys("No Name")
    enter()
    console.wait("the focus is on the problems", lambda: focused().startswith("That did not work"))
    console.keys(Keys.TAB)
    assert console.driver.switch_to.active_element == console.field("Name")
