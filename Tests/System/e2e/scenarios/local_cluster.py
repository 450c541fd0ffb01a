"""Three hosts without a hub become a cluster in a browser, are upgraded from a bundle, and lose the first host."""

import re
from pathlib import Path

from corbel_dev.lab import network, programs, systems
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.shell import run as execute

from ..scenario import Scenario
from ..technician import FIRST_SYSTEM, HUB_URL, NEXT_SYSTEM, Technician, create_bundles
from .local_ui import browser, expect_start, sign_in, submit

ON_REQUEST = EMPTY_HUB = True
SYSTEMS = [FIRST_SYSTEM, NEXT_SYSTEM]
INBOX = "/var/lib/corbel/local/inbox"
# How much of the bundle has arrived at least when the power fails.
RECEIVED_BYTES = 16 << 20


def run(test: Scenario):
    bundle, upgrade, forged = create_bundles(test, SYSTEMS)
    with browser(test) as page:
        user = Technician(test, page)
        hosts = first, second, third = [user.install() for _ in range(3)]
        user.start_hub(first)
        sign_in(page, password="wrong")
        page.see("password is wrong")
        link(user, first, second, third)
        refuse_files(user, first, forged)
        upload_across_power_cut(user, first, bundle)
        create(user, hosts)
        expect_libraries(test)

        user.visit(first)
        user.import_bundle(upgrade)
        update = user.propose(NEXT_SYSTEM)
        user.approve(update, first, {})
        test.expect_phase(update)
        test.expect_system(hosts, systems.system(**NEXT_SYSTEM), "B")
        test.expect_green()
        lose(user, first, second)


def link(user: Technician, first: Host, second: Host, third: Host):
    page, codes = user.page, []
    user.visit(first)
    for _ in range(2):
        page.click("Linked hosts", "Get a link code")
        codes += page.texts(".code-block code")
    page.inspect("link-code")
    impostor = f"{codes[0].rpartition('/')[0]}/{20 * '0'}"
    # The third host tries the code that the second has used.
    mistakes = [{"nonsense": "copy all of it", impostor: "has not issued it"}, {codes[0]: "get a new one"}]
    for host, code, wrong in zip([second, third], codes, mistakes):
        user.visit(host)
        page.click("Link this host")
        for text, error in wrong.items():
            submit(page, {"Link code": text}, "Link", error, "link")
        user.test.check("a wrong code links nothing", not host.path("/var/lib/corbel/local/placement.json").exists())
        submit(page, {"Link code": code}, "Link", "The host is linked")
    user.visit(first)
    user.expect(*[f"{host.name} Reachable" for host in [first, second, third]], path="/host/hosts")
    page.inspect("hosts")


def refuse_files(user: Technician, host: Host, forged: Path):
    other = user.lab.directory / "other.yaml"
    other.write_text("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: other}\n")
    for file in [other, forged]:
        user.upload("Upload a bundle", file, "must be complete, and signed")
    user.page.inspect("upload-refused")
    user.upload("Upload a definition", other, "one EdgeCluster")
    user.test.check("wrong files leave nothing behind", not any(host.path(INBOX).iterdir()))


def upload_across_power_cut(user: Technician, host: Host, bundle: Path):
    page, boots = user.page, len(host.boots)
    user.start_upload("Upload a bundle", bundle)
    page.wait(
        "the page shows progress",
        lambda: page.script("return document.querySelector('progress').value") * bundle.stat().st_size > RECEIVED_BYTES,
    )
    host.cut_power()
    host.power_on()
    expect_start(user.test, host, boots)
    user.visit(host)
    user.expect("State Running")
    user.import_bundle(bundle)
    audit = host.run("cat", "/var/lib/corbel/local-ui/audit.log")
    starts = [int(offset) for offset in re.findall(rf"Receiving {bundle.name}.* from byte (\d+)", audit)]
    user.test.check("the upload continues after a power cut", len(starts) == 2 and starts[1] >= RECEIVED_BYTES, starts)


def create(user: Technician, hosts: list[Host]):
    user.define()
    values = {"Virtual IP": network.VIRTUAL_IP, "City": "Oslo"}
    user.page.click("Create the cluster")
    submit(user.page, {host.name: True for host in hosts} | values | {"City": "oslo"}, "Create", "^[A-Z]", "create")
    user.create(hosts, values)
    user.page.inspect("running")
    city = user.lab.site.get("/api/v1/namespaces/default/configmaps/sign")["data"]["city"]
    user.test.check("the cluster has the value of the variable", city == "Oslo", city)


def expect_libraries(test: Scenario):
    directory = programs.web_libraries()
    files = sorted(str(file.relative_to(directory)) for file in directory.glob("*/*.js"))

    def status(file: str) -> str:
        options = ["--silent", "--insecure", "--output", "/dev/null", "--write-out", "%{http_code}"]
        return execute("curl", *options, f"{HUB_URL}/assets/lib/{file}")

    def serves_all():
        missing = [file for file in files if status(file) != "200"]
        return bool(files) and not missing, missing or ""

    test.expect("the site's hub serves the console's libraries", serves_all)


def lose(user: Technician, first: Host, survivor: Host):
    test, lab = user.test, user.lab
    test.say(f"{first.name}, which has started the hub and received the bundles, is lost")
    first.cut_power()
    test.expect("the hub at the virtual IP reports it", lambda: (lab.cluster()["status"]["readyHosts"] == 2, ""), 600)
    user.visit(survivor)
    user.expect("State Running", "2 of 3")
    user.page.click("Linked hosts", "Get a link code")
    test.check("the hub accepts writes", bool(user.page.texts(".code-block code")))
    copy, key = lab.directory / "copy.tar", systems.signing_key()
    result = lab.hub.attempt("bundle", "create", copy, "--cluster", CLUSTER, "--key", key)
    copy.unlink(missing_ok=True)
    test.check("it serves all content of the cluster", result.returncode == 0, result.stderr)
    user.page.open("/host/hosts/recover")
    submit(user.page, {f"Type {survivor.name} to confirm": survivor.name}, "Recover", "needs no recovery", "recover")
