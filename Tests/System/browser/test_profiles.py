"""The profile editor's help and its drafts, and clusters from templates."""

import subprocess

from . import catalogue
from .fleet import API, FREE_HOSTS, PROJECT

OBJECTS = f"{API}/namespaces/{PROJECT}"


def test_the_editor_shows_a_chart_and_checks_its_values_without_a_cluster(browser, new_hub, tmp_path):
    for item in catalogue.kiosk("example.com/os:1@sha256:" + "0" * 64):
        new_hub.create("default", item)
    subprocess.run(["helm", "create", tmp_path / "web"], check=True)
    (tmp_path / "web/README.md").write_text(
        "# Web\n<script>document.title = 'taken'</script><form><img src=x></form>\n\n[link](javascript:alert(1))"
    )
    subprocess.run([new_hub.program, "pack", "push", tmp_path / "web", "--kubeconfig", new_hub.kubeconfig], check=True)
    browser.use_cookie(new_hub.set_password())
    browser.open("/profiles/new?project=default")
    browser.fill({"Name": "web"})
    browser.click("Add layer")
    browser.click("Use web")
    assert browser.value("Values as YAML").startswith("charts:\n  web: {}")
    assert browser.texts(".yaml-copy .yaml-key") == ["charts", "web"]
    browser.press("The default values of the chart web")
    browser.press("The README of the chart web")
    browser.wait("the README is rendered", lambda: browser.texts(".readme h3") == ["Web"])
    assert "replicaCount: 1" in browser.text() and not browser.texts(".readme :is(script, form, img, [href])")
    browser.click("Check")
    browser.see("The hub has found no problems")

    browser.submit({"Values as YAML": "charts: {web: {replicaCount: many}}\n"}, "Check")
    browser.see("must be of type integer")
    browser.submit({"Values as YAML": "charts:\n  web:\n    image: {tag: '1.27'} # pinned\nreplicaCount: 2\n"}, "Check")
    browser.see("Warning at line 4")
    browser.press("The default values of the chart web")
    browser.inspect("profile-editor-chart")


def test_a_draft_outlives_a_visit_to_another_page(console):
    console.click("Profiles", "monitoring", "Edit", "prometheus")
    console.submit({"Values as YAML": "retention: 7d\n"}, "Check")
    console.fill({"Values as YAML": "retention: 9d\n"})
    console.click("Hosts")
    console.driver.back()
    # The browser may show the page as it was. Loading it again must not send the form again.
    console.driver.refresh()
    console.see("Unsaved draft")
    console.inspect("profile-editor-draft")
    console.click("Continue with the draft")
    assert console.value("Values as YAML") == "retention: 9d\n"
    console.click("Review changes", "Save", "Layers", "Edit")
    assert not console.offers("Continue with the draft")


def test_a_template_leaves_only_the_name_the_variables_and_the_hosts_open(console, fleet):
    fleet.create(
        PROJECT,
        {
            "apiVersion": "corbel.dev/v1alpha1",
            "kind": "ClusterTemplate",
            "metadata": {"name": "small-shop"},
            "spec": {
                "description": "Three servers.",
                "cluster": {
                    "profiles": [
                        {"name": "shop-platform", "version": "2.5.0"},
                        {"name": "checkout", "version": "3.2.0"},
                    ],
                    "backup": {"drillIntervalMinutes": 600},
                    "pools": [
                        {"name": "servers", "role": "control-plane", "replicas": 3},
                        {"name": "tills", "role": "worker"},
                    ],
                },
            },
        },
    )
    console.click("Create cluster")
    console.inspect("wizard-templates")
    console.click("small-shop")
    console.submit({"Name": "zittau"}, "Next")
    console.submit({"Store number": "1234"}, "Next")
    console.fill(dict.fromkeys(FREE_HOSTS[:2], True), within="Pool servers")
    console.submit({"Virtual IP or DNS name": "10.200.0.10"}, "Show the plan")
    console.see("Select 3 hosts for this pool, not 2")
    console.inspect("wizard-template-hosts")
    console.fill({FREE_HOSTS[2]: True}, within="Pool servers")
    console.click("Show the plan", "Show YAML")
    assert all(text in console.text("YAML") for text in ["drillIntervalMinutes: 600", "template: small-shop", "depot-"])
    assert console.offers("Create the cluster")
    fleet.call("DELETE", f"{OBJECTS}/clustertemplates/small-shop")
