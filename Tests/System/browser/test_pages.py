"""What holds for every page that links lead to. These tests run last, since they leave hostile text in the fleet."""

import pytest

from . import catalogue
from .crawl import crawl
from .fleet import PROJECT, Shop

#: It leaves an attribute, a text area and a title, if any of them lets it. Some fields take only 100 characters.
HOSTILE = """"data-hostile="'data-hostile='></textarea></title>`<img src=x data-hostile onerror=alert(1)>`&lt;"""
FILL = """
    const form = test.textForms()[arguments[0]]
    for (const field of test.textFields(form)) field.value = arguments[1]
    form.noValidate = true
    form.requestSubmit()
"""
IS_SHOWN = """
    const texts = [document.body.textContent, ...test.textFields(document).map(field => field.value)]
    return texts.some(text => text.includes("<img src=x data-hostile onerror=alert(1)>"))
"""


@pytest.fixture(scope="module")
def forms():
    """The address and the number of text forms of each page, once a test has crawled them."""
    return {}


def visit_all(console, fleet, forms):
    shops, editor = fleet.shops, f"/profiles/{PROJECT}/checkout-3.1.0/edit"
    start = {
        "fleet": f"/?project={PROJECT}",
        **{f"cluster-{shop.state}": f"/clusters/{PROJECT}/{shop.name}" for shop in list(shops.values())[:6]},
        "update": f"/updates/{PROJECT}/{shops['bremen'].update}",
        "update-rolling": f"/updates/{PROJECT}/{shops['dresden'].update}",
        "host": f"/hosts/{PROJECT}/aachen-1",
        "host-free": f"/hosts/{PROJECT}/depot-1",
        "host-unapproved": f"/hosts/{PROJECT}/host-5cg4417kqm",
        "profile": f"/profiles/{PROJECT}/checkout-3.2.0",
        # Only buttons lead to these parts of the editor.
        **{f"profile-edit-{pane}": f"{editor}?open={pane}" for pane in ["layer-1", "variable-1", "catalogue"]},
    }
    for name, address in crawl(console, start):
        forms[address] = console.script("return test.textForms().length")
        yield name


def test_every_page_fits_a_phone_and_has_labels_a_title_and_enough_contrast(console, fleet, forms):
    names = set()
    for name in visit_all(console, fleet, forms):
        names.add(name)
        console.inspect(name)
    assert {"cluster-pool-replace", "host-logs", "profile-versions", "pack", "audit", "system-backups"} < names


def test_the_checks_find_what_they_look_for(console):
    problems = console.script("""
        const [heading, field] = [document.createElement("h1"), document.createElement("input")]
        Object.assign(heading.style, { color: "#999", width: "3000px" })
        heading.textContent = field.name = heading.dataset.hostile = "bad"
        document.querySelector("main").append(heading, field)
        return test.problems()""")
    assert [problem[:22] for problem in problems] == [
        "main > h1 has a contra",
        "it scrolls sideways by",
        "it has 2 h1 elements",
        "the field bad has no l",
        "it has taken text for ",
    ]


def check(console, what: str) -> bool:
    """Returns whether the page shows the hostile text. A script in it would also have opened a dialog."""
    assert not console.script("return document.querySelector('[data-hostile]')?.outerHTML"), what
    assert not console.errors(), what
    return console.script(IS_SHOWN)


def submit_hostile_text(console, index: int = 0) -> bool:
    address = console.path
    with console.next_page():
        console.script(FILL, index, HOSTILE)
    return check(console, address)


def test_hostile_text_in_every_field_of_every_form_stays_text(console, fleet, forms):
    if not forms:
        list(visit_all(console, fleet, forms))
    echoes = 0
    for address, count in forms.items():
        for index in range(count):
            console.open(address)
            echoes += submit_hostile_text(console, index)
    assert echoes >= 35, "the forms show what was typed"

    # The last step of the wizard is behind valid input.
    console.open(f"/clusters/new?project={PROJECT}")
    console.submit({"Name": "hostile", "Profile": "shop-platform 2.5.0"}, "Next")
    console.click("Next")
    console.submit({"depot-1": True}, "Next")
    assert submit_hostile_text(console)

    console.open("/settings/api-keys/new")
    console.submit({"Purpose": HOSTILE}, "Create API key")
    for address in ["/settings/api-keys", "/settings/users", "/system/tenants"]:
        console.open(address)
        assert check(console, address), f"{address} shows what a form has stored"

    console.forget()
    for address, index in [("/session", 0), ("/session", 1), ("/session", 2), ("/setup", 0)]:
        console.open(address)
        submit_hostile_text(console, index)
    console.use_cookie(fleet.session)
    console.open("/audit?project=")
    check(console, "the audit log")


def test_hostile_text_in_objects_and_reports_stays_text(console, fleet):
    items = catalogue.objects()
    for spec in (item["spec"] for item in items):
        spec |= {key: HOSTILE for key in ["description", "displayName"] if key in spec}
        if "variables" in spec:
            texts = dict.fromkeys(["displayName", "description"], HOSTILE)
            spec["variables"] = [variable | texts for variable in spec["variables"]]
            spec["layers"][0]["values"] = f"# {HOSTILE}\n"
    fleet.add_project("hostile", items)
    shop = Shop(fleet, "shop", "pending", 99, "hostile").open()
    shop.report(**shop.health("failing", HOSTILE), kubernetesVersion=HOSTILE)
    fleet.call("PATCH", f"{shop.objects}/edgehosts/shop-1/status", {"status": {"agentVersion": HOSTILE}})

    cluster, profile = "/clusters/hostile/shop", "/profiles/hostile/checkout-3.1.0"
    for address in [
        "/?project=hostile",
        cluster,
        f"{cluster}/variables",
        f"{cluster}/variables/edit",
        f"{cluster}/layers/edit",
        "/hosts/hostile/shop-1",
        "/profiles",
        f"{profile}?layer=ingress",
        f"{profile}/edit?open=layer-0",
        f"{profile}/edit?open=catalogue",
        "/packs",
        "/packs/hostile/till",
    ]:
        console.open(address)
        assert check(console, address), f"{address} shows the text"


def test_the_documentation_can_be_searched_at_the_hub(console):
    console.click("Documentation")
    console.driver.find_element("name", "query").send_keys("maintenance window")
    console.wait(
        "a guide is found", lambda: any("Update a cluster" in text for text in console.texts(".md-search-result"))
    )
