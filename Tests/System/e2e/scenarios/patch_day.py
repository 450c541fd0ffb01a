"""A site that lacks Debian's security updates gets them with one command and one approval, and no request fails.

It runs the commands of docs/how-to/patch-a-fleet.md. The screenshots are in .build/screenshots/patch-day."""

import json
import os
import re
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab import advisories, guides, network, programs, roots, systems
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CLUSTER, FIRST_VERSION, PROFILE, control_plane
from corbel_dev.lab.shell import CORBEL, LabError
from corbel_dev.lab.shell import run as run_program

from ..scenario import PROVISIONING, Scenario
from .local_ui import browser

ON_REQUEST = True
STARTS_ITS_HUB = True
SERVER = f"{network.HUB_ADDRESS}:8081"
# Each has no dependency on a package of the same source. A point release takes over the security updates before it.
CANDIDATES = ["libexpat1", "libgnutls30", "libpcre2-8-0", "libssl3", "zlib1g"]
CONTAINERFILE = f"""\
FROM docker-archive:{{base}}
RUN echo "deb [trusted=yes] http://{SERVER}/security ./" > /etc/apt/sources.list \\
    && apt-get update && apt-get upgrade --yes && rm -r /var/lib/apt/lists/*
"""


def prepare(directory: Path):
    """Writes a base image without the security updates, and a mirror that has their advisories."""
    programs.grype()
    for suite, pool in [(roots.SUITE, "released"), (f"{roots.SUITE}-security", "updates")]:
        (directory / pool).mkdir()
        for package in CANDIDATES:
            try:
                programs.download_debian(suite, [package], directory / pool / package, dependencies=False)
            except LabError:
                continue
    tree = directory / "tree"
    run_program("cp", "--archive", roots.root("lab"), tree)
    found = []
    for update in directory.glob("updates/*/*.deb"):
        [old] = directory.glob(f"released/{update.parent.name}/*.deb")
        is_newer = subprocess.run(["dpkg", "--compare-versions", _version(old), "lt", _version(update)]).returncode == 0
        if is_newer and (tree / f"var/lib/dpkg/info/{update.parent.name}:amd64.list").exists():
            shutil.copy(old, tree / "old.deb")
            run_program("chroot", tree, "sh", "-c", "dpkg --install old.deb && rm old.deb")
            found += _advisories(update)
    if not found:
        raise LabError(f"Debian has no security update of {', '.join(CANDIDATES)} now: add a package that has one")
    advisories.write_database(directory / "mirror", [*advisories.PUBLISHED, *found])
    advisories.write_tags(directory / "mirror", "kubernetes", [f"v{programs.KUBERNETES}", "v1.37.0-rc.1", "v1.36.2"])
    (directory / "cve").write_text(found[0].cve)
    for path, text in systems.lab_files().items():
        run_program("install", "-D", "--mode=644", "/dev/stdin", tree / path, input=text)
    image = f"{directory}/layout:base"
    run_program("umoci", "init", "--layout", directory / "layout")
    run_program("umoci", "new", "--image", image)
    run_program("umoci", "insert", "--image", image, tree, "/")
    run_program("skopeo", "copy", "--quiet", f"oci:{image}", f"docker-archive:{directory}/base.tar:localhost/base:1")
    for path in [tree, directory / "layout"]:
        shutil.rmtree(path)


def _version(package: Path) -> str:
    return run_program("dpkg-deb", "--field", package, "Version").strip()


def _advisories(package: Path) -> list[advisories.Advisory]:
    """Returns the CVEs of a package's newest changelog entry. The rating is the scenario's, so that it has an alert."""
    script = 'dpkg-deb --fsys-tarfile "$0" | tar -xO --wildcards "*/changelog.Debian.gz" | gunzip'
    entry = run_program("sh", "-c", script, package).partition("\n -- ")[0]
    release = (roots.root("lab") / "etc/debian_version").read_text().partition(".")[0]
    return [
        advisories.Advisory(cve, "critical", entry.split()[0], _version(package), debian=release)
        for cve in sorted(set(re.findall(r"CVE-\d+-\d+", entry)))
    ]


def run(test: Scenario):
    with serving(test):
        system = create_site(test)
        cve = (test.lab.directory / "cve").read_text()
        find(test, cve)
        patch(test, cve, system)
        check_afterwards(test, cve)


@contextmanager
def serving(test: Scenario):
    directory = test.lab.directory
    (directory / "mirror/security").mkdir()
    (directory / "mirror/security/Packages").touch()
    storage = f'[storage]\ndriver = "overlay"\ngraphroot = "{directory}/storage"\nrunroot = "{directory}/storage-run"\n'
    (directory / "storage.conf").write_text(storage)
    run_program("install", "-D", systems.signing_key(), directory / "config/corbel/signing.key")
    os.environ["CONTAINERS_STORAGE_CONF"] = str(directory / "storage.conf")
    os.environ["XDG_CONFIG_HOME"] = str(directory / "config")
    os.environ["PATH"] = f"{programs.grype()}:{CORBEL.parent}:{os.environ['PATH']}"
    # The guide's commands have no --mirror.
    os.environ["STARTER_MIRROR"] = f"http://{SERVER}"
    command = ["python3", "-m", "http.server", "--bind", *SERVER.split(":"), "--directory", directory / "mirror"]
    with open(directory / "mirror.log", "w") as log, subprocess.Popen(command, stdout=log, stderr=log) as server:
        try:
            test.expect("the mirror responds", lambda: (True, run_program("curl", "-sfo/dev/null", SERVER)))
            yield
        finally:
            server.kill()


def create_site(test: Scenario) -> systems.System:
    lab, directory = test.lab, test.lab.directory
    (directory / "shop").mkdir()
    (directory / "shop/Containerfile").write_text(CONTAINERFILE.format(base=directory / "base.tar"))
    run_program("strip", "-o", directory / "corbel-agent", systems.agent())
    options = [f"--from={directory}/shop/Containerfile", f"--agent={directory}/corbel-agent", "--for-containers"]
    options += ["--name=system", f"--version={FIRST_VERSION}", f"--out={directory}/system.img", "--no-push"]
    digest = lab.hub.corbel("image", "build", *options).strip().rpartition(":")[2]
    system = systems.System(FIRST_VERSION, directory / "system.img", digest, directory / "system.yaml")
    lab.start_hub(system=system)
    hosts = [lab.add_host(system) for _ in range(3)]
    test.expect("the hosts register", lambda: (len(lab.registered_hosts()) == len(hosts), ""))
    test.create_cluster([control_plane(hosts)])
    return system


def follow(test: Scenario, section: str, cve: str) -> str:
    """Runs the commands of a section of the guide, with the lab's names."""
    output = ""
    for language, _, text in guides.blocks("patch-a-fleet", section):
        text = text.replace("starter", PROFILE).replace("shop-1", CLUSTER).replace("CVE-2026-53488", cve)
        for command in text.splitlines() if language == "shell" else []:
            done = test.lab.hub.attempt(*command.split()[1:])
            test.say(f"$ {command}\n{done.stderr[-3000:]}{done.stdout}")
            test.require("it succeeds", done.returncode in [0, 2])
            output += done.stderr + done.stdout
    return output


def alerts(test: Scenario) -> str:
    return test.lab.hub.corbel("alert", "list")


def find(test: Scenario, cve: str):
    before = test.lab.hub.corbel("profile", "outdated")
    test.check("without a scan, the answer is unknown", "unknown until" in before and "No known" not in before, before)
    shown = follow(test, "See what is due", cve)
    test.check(f"the site has {cve}", bool(re.search(f"{cve} +Critical .* {CLUSTER}", shown)))
    test.expect("the project has one alert", lambda: ((seen := alerts(test)).count("CriticalVuln") == 1, seen))
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        page.open("/setup")
        page.set_up(test.lab.hub.log.read_text())
        page.open("/alerts")
        page.inspect("alert")
        page.click("All clusters")
        page.see(cve)
        page.inspect("patches")
    test.check("the console shows it", True)


def patch(test: Scenario, cve: str, system: systems.System):
    lab = test.lab
    pool = lab.directory / "mirror/security"
    for package in lab.directory.glob("updates/*/*.deb"):
        shutil.copy(package, pool / package.name.replace("%", "_"))
    (pool / "Packages").write_text(run_program("dpkg-scanpackages", ".", cwd=pool))
    shown = follow(test, "Build the next version", cve)
    test.check("the profile has a new build", f"system {FIRST_VERSION} -> {FIRST_VERSION}+2" in shown)
    test.expect("an update awaits approval", lambda: (bool(lab.updates()), ""))
    test.expect_forecast(lab.updates()[-1])
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{lab.hub.port}"
        page.sign_in("admin")
        page.open(f"/updates/default/{field(lab.updates()[-1], 'metadata', 'name')}")
        page.see(cve)
        page.inspect("update")
    start = network.bytes_from_hub()
    with test.under_traffic():
        shown = follow(test, "Roll it out", cve)
        test.expect_green(seconds=PROVISIONING)
    test.check("the plan lists the packages and the fix", "\nPackages:\n" in shown and f"{cve} (Critical)" in shown)
    sent, size = network.bytes_from_hub() - start, system.image.stat().st_size
    test.check("the site has downloaded less than a third of the image", sent < size / 3, f"{sent} of {size} bytes")


def check_afterwards(test: Scenario, cve: str):
    hub = test.lab.hub
    found = json.loads(hub.corbel("profile", "outdated", cve, "-o", "json"))
    is_scanned = not any("corbel/system" in image for image in found["unscanned"])
    test.check("the finding is gone", is_scanned and not found["vulnerabilities"], found["vulnerabilities"])
    test.expect("so is the alert", lambda: ("CriticalVuln" not in (seen := alerts(test)), seen))
    again = hub.corbel("profile", "upgrade", PROFILE)
    test.check("a second run creates nothing", "is up to date" in again, again)
