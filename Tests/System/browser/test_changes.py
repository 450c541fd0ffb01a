"""The forms that create and change things."""

import subprocess

from . import catalogue
from .fleet import API, FREE_HOSTS, PROJECT

OBJECTS = f"{API}/namespaces/{PROJECT}"


def test_the_wizard_leads_to_the_plan_of_a_new_cluster(console, fleet):
    console.click("Create cluster")
    console.submit({"Name": "aachen", "Profile": "shop-platform 2.5.0", "checkout": "3.2.0"}, "Next")
    console.see("The project already has a cluster aachen")
    console.submit({"Name": "zwickau"}, "Next")
    console.submit({"Store number": "12", "Currency": "CHF"}, "Next")
    assert console.field("Store number").get_attribute("aria-invalid") == "true"
    console.inspect("wizard-variables")
    console.submit({"Store number": "1234"}, "Next")
    assert "aachen-1" not in console.text(), "only free hosts are offered"
    console.fill(dict.fromkeys(FREE_HOSTS[:3], True), within="Control plane")
    console.fill({FREE_HOSTS[3]: True}, within="Workers")
    console.inspect("wizard-hosts")
    console.click("Next")
    console.inspect("wizard-network")
    console.submit({"Virtual IP or DNS name": "10.200.0.10"}, "Show the plan")

    assert console.offers("Create the cluster"), console.text()
    assert all(host in console.text("Hosts") for host in FREE_HOSTS)
    assert "till" in console.text("Layers") and "CHF" in console.text("Variables")
    console.inspect("wizard-plan")
    console.click("Show YAML")
    assert "kind: EdgeCluster" in console.text("YAML") and "10.200.0.10" in console.text("YAML")
    console.click("Back")
    assert console.value("Virtual IP or DNS name") == "10.200.0.10"
    assert fleet.send("GET", f"{OBJECTS}/edgeclusters/zwickau", None, [])[0].status == 404


def test_the_profile_editor_shows_an_error_at_its_line(console, fleet):
    console.click("Profiles", "screens", "Edit", "signage")
    console.submit({"Values as YAML": "replicas: 3\nlogLevel: info\ntheme: dark: yes\n"}, "Review changes")
    console.see("Error at line 3")
    assert console.texts(".yaml-gutter .danger") == ["3"]
    assert console.value("Values as YAML").endswith("dark: yes\n")
    console.inspect("profile-editor-error")

    console.submit({"Values as YAML": "replicas: 3\nlogLevel: info\n"}, "Review changes")
    assert "replicas: 3" in console.texts(".diff-added code")
    console.inspect("profile-editor-review")
    console.click("Save")
    console.see("The profile screens 1.2.0 is saved")
    [layer] = fleet.call("GET", f"{OBJECTS}/clusterprofiles/screens-1.2.0")["spec"]["layers"]
    assert layer["values"] == "replicas: 3\nlogLevel: info\n"


def test_a_form_that_conflicts_with_another_user_keeps_what_was_typed(console, fleet):
    path = f"{OBJECTS}/edgehosts/depot-4"
    console.click("Hosts")
    with console.next_page():
        console.fill({"Search names, clusters, addresses": "depot-4"})
    console.click("depot-4", "Edit labels")
    console.fill({"Labels": "shelf=top\nowner=me"})
    fleet.call("PATCH", path, {"metadata": {"labels": {"shelf": "bottom"}}})
    console.click("Save")
    assert "bottom" in console.text("Somebody else has changed this")
    assert console.value("Labels") == "shelf=top\nowner=me"
    assert fleet.call("GET", path)["metadata"]["labels"] == {"shelf": "bottom"}
    console.inspect("conflict")
    console.click("Save")
    assert fleet.call("GET", path)["metadata"]["labels"] == {"shelf": "top", "owner": "me"}


def test_a_profile_that_two_users_edit_gets_the_changes_of_both(console, fleet):
    path = f"{OBJECTS}/clusterprofiles/screens-1.2.0"
    console.click("Profiles", "screens", "Edit", "signage")
    console.submit({"Values as YAML": "replicas: 5\n"}, "Review changes")
    fleet.call("PATCH", path, {"spec": {"description": "For shops with screens."}})
    console.click("Save")
    console.see("Somebody else has changed this profile")
    assert "replicas: 5" in console.text("Changes")
    console.inspect("profile-editor-conflict")
    console.click("Save")
    spec = fleet.call("GET", path)["spec"]
    assert (spec["description"], spec["layers"][0]["values"]) == ("For shops with screens.", "replicas: 5\n")


def test_a_bundle_is_uploaded_only_with_the_key_that_signed_it(console, fleet, tmp_path):
    def run(*words) -> str:
        done = subprocess.run(words, capture_output=True, text=True, cwd=tmp_path)
        assert done.returncode == 0, done.stderr
        return done.stdout

    keys = {}
    for name in ["signer", "other"]:
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", name)
        keys[name] = run("openssl", "pkey", "-in", name, "-pubout")
    fleet.add_project("vendor", catalogue.kiosk("registry.example.com/kiosk:1.0.0"))
    (tmp_path / "system.img").write_bytes(b"hsqs" + bytes(1 << 20))
    target = ["--namespace", "vendor", "--kubeconfig", fleet.kubeconfig]
    run(fleet.program, "image", "push", "system.img", "registry.example.com/kiosk:1.0.0", *target)
    run(fleet.program, "bundle", "create", "kiosk.tar", "--profile", "kiosk", "--key", "signer", *target)

    console.click("Packs", "Upload a bundle")
    console.submit({"Project": "warehouses", "Public key": keys["other"], "Bundle": tmp_path / "kiosk.tar"}, "Upload")
    console.see("kiosk.tar was not signed with this key")
    assert fleet.call("GET", f"{API}/namespaces/warehouses/packs")["items"] == []
    console.submit({"Public key": keys["signer"], "Bundle": tmp_path / "kiosk.tar"}, "Upload")
    assert console.texts("h1") == ["Bundle imported"], console.text()
    console.inspect("bundle-imported")
    console.click("kiosk-1.0.0")
    assert console.path == "/profiles/warehouses/kiosk-1.0.0"


def test_the_address_in_a_qr_code_leads_to_the_approval_of_a_host(console, fleet):
    console.forget()
    console.open(f"/hosts/{PROJECT}/host-5cg1234xyz/pair/3f5a91c207be44d1a8e0")
    console.press("Sign in with a token")
    console.submit({"Token": fleet.token()}, "Use the token")
    console.see("3f5a-91c2-07be-44d1-a8e0")
    console.inspect("host-pair")
    console.click("The codes match: approve")
    console.see("The host is approved")
