"""A cluster comes up from one bundle and takes an add-on upgrade from a second. Then its hosts pull without the hub."""

import base64
import shutil
from pathlib import Path

from corbel_dev.lab import containers, distribution, network, shell, systems
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import CLUSTER, FIRST_VERSION, PACKS, PROFILE, resource

from .. import checks
from ..scenario import PROVISIONING, Scenario

EMPTY_HUB = True
CHART = Path(__file__).parents[1] / "charts/till"
IMAGE = "registry.shop.example/till"
NEXT_VERSION = "1.1.0"
# The size of the layer that differs between the versions of the image. All other traffic is less than half of it.
LAYER_BYTES = 64 << 20
SPARE = "host-3"


def run(test: Scenario):
    lab, hub = test.lab, test.lab.hub
    source = lab.directory / "source"
    pinned = create_bundles(source)
    test.check("the hub has no packs", not hub.api.kubectl("get", "packs", "--output", "name").strip())
    push(hub, source, FIRST_VERSION)
    control, worker, spare = test.start_hosts(3)
    test.create_cluster(checks.pools(control, [worker, spare]))
    expect_version(test, FIRST_VERSION, [control, worker], pinned[FIRST_VERSION])
    first_password = password(test)
    system = f"/var/lib/corbel/content/blobs/systems/{systems.system(FIRST_VERSION).digest}"
    test.expect(
        f"{control.name} keeps the OS image for new hosts", lambda: (control.path(system).exists(), ""), PROVISIONING
    )
    stored = sum(blob.stat().st_size for blob in (hub.data / "registry/blobs").rglob("[0-9a-f]*") if blob.is_file())
    # The host has all chunks of the OS image in its slot.
    check_sent_once(test, network.bytes_from_hub(), stored - control.path(system).stat().st_size)

    size = push(hub, source, NEXT_VERSION)
    test.check("the second bundle has only what is new", size < 1.1 * LAYER_BYTES, f"{size >> 20} MiB")
    before = network.bytes_from_hub()
    spec = lab.cluster()["spec"] | {"profiles": [{"name": PROFILE, "version": NEXT_VERSION}]}
    test.roll_out(test.propose([resource("EdgeCluster", CLUSTER, spec)]))
    expect_version(test, NEXT_VERSION, [control, worker], pinned[NEXT_VERSION])
    test.check("the generated password is the same", password(test) == first_password)
    check_sent_once(test, network.bytes_from_hub() - before, LAYER_BYTES)

    expect_missing_image_is_named(test)
    move_tag(test, [control, worker], pinned[NEXT_VERSION])
    check_mirror_port(test, worker)

    hub.kill()
    known = spare.run("ctr", "--namespace", "k8s.io", "images", "list", "--quiet")
    test.require(f"the hub is killed, and {spare.name} has never had the image", IMAGE not in known)
    expect_pod_starts(test, "current", f"{IMAGE}:{NEXT_VERSION}", spare)
    expect_pod_starts(test, "previous", pinned[NEXT_VERSION], spare)


def move_tag(test: Scenario, hosts: list[Host], approved: str):
    lab = test.lab
    moved = push_image(lab.hub, lab.directory, containers.idle_image(f"{IMAGE}:{NEXT_VERSION}", 1 << 10))

    def pending() -> list[dict]:
        return [update for update in lab.updates() if field(update, "status", "phase") == "PendingApproval"]

    def served() -> str:
        url = f"http://127.0.0.1:7445/v2/{IMAGE}/manifests/{NEXT_VERSION}"
        return hosts[-1].run("curl", "--silent", "--head", url)

    test.expect("a moved tag is a pending update", lambda: (bool(pending()), ""))
    test.say("\n" + lab.hub.attempt("plan", CLUSTER).stdout)
    test.check("until its approval, hosts get the approved image for the tag", approved.partition("@")[2] in served())
    test.roll_out(pending()[0])
    expect_version(test, NEXT_VERSION, hosts, moved)
    test.check("hosts get the new image for the tag", moved in served())


def check_mirror_port(test: Scenario, host: Host):
    host.run("systemctl", "stop", "corbel-agent")
    seen = host.run("sh", "-c", "timeout 5 socat TCP-LISTEN:7445,bind=127.0.0.1,reuseaddr,reuseport - 2>&1 || true")
    host.run("systemctl", "start", "corbel-agent")
    test.check("while the agent is down, not even root can take the mirror's port", "in use" in seen, seen.strip())


def create_bundles(directory: Path, versions=(FIRST_VERSION, NEXT_VERSION), size=LAYER_BYTES) -> dict[str, str]:
    """Writes a bundle of each version at a hub of its own, as a site with internet access would.

    Returns the names of the images by their digests, for each version."""
    directory.mkdir()
    shell.run("openssl", "genpkey", "-algorithm", "ed25519", "-out", directory / "bundle.key")
    shell.run("openssl", "pkey", "-in", directory / "bundle.key", "-pubout", "-out", directory / "bundle.pub")
    hub, pinned, since = Hub(directory, 8443), {}, []
    try:
        hub.start()
        hub.publish(systems.system(FIRST_VERSION))
        hub.publish(systems.kubernetes())
        hub.corbel("apply", "-f", PACKS / "bridge.yaml")
        push_image(hub, directory, containers.bridge_image())
        for version in versions:
            digest = push_image(hub, directory, containers.idle_image(f"{IMAGE}:{version}", size))
            pinned[version] = f"{IMAGE}@{digest}"
            chart = shutil.copytree(CHART, directory / version / CHART.name)
            (chart / "Chart.yaml").write_text((CHART / "Chart.yaml").read_text().replace(FIRST_VERSION, version))
            hub.corbel("pack", "push", chart)
            hub.apply(profile(version))
            bundle = directory / f"{version}.tar"
            hub.corbel(
                "bundle",
                "create",
                bundle,
                "--profile",
                f"{PROFILE}:{version}",
                "--key",
                directory / "bundle.key",
                *since,
            )
            since = ["--since", bundle]
    finally:
        hub.kill()
        shutil.rmtree(hub.data, ignore_errors=True)
    return pinned


def push_image(hub: Hub, directory: Path, image: containers.Image) -> str:
    """Returns the digest of the image."""
    digest = containers.write_layout(directory / "layout", image)
    hub.corbel("image", "push", directory / "layout", image.name)
    shutil.rmtree(directory / "layout")
    return digest


def profile(version: str) -> dict:
    values = f"pack:\n  namespace: till\ncharts:\n  till:\n    excludedNodes: [{SPARE}]\n"
    return resource(
        "ClusterProfile",
        f"{PROFILE}-{version}",
        {
            "profileName": PROFILE,
            "type": "full",
            "version": version,
            "layers": [
                {"name": "os", "type": "os", "pack": {"name": "system", "version": FIRST_VERSION}},
                {"name": "k8s", "type": "k8s", "pack": distribution.pack()},
                {"name": "cni", "type": "cni", "pack": {"name": "bridge", "version": "1.0.0"}},
                {"name": "till", "type": "addon", "pack": {"name": "till", "version": version}, "values": values},
            ],
        },
    )


def push(hub: Hub, directory: Path, version: str) -> int:
    """Pushes the bundle of a version and deletes it. Returns its size in bytes."""
    bundle = directory / f"{version}.tar"
    hub.corbel("bundle", "push", bundle, "--public-key", directory / "bundle.pub")
    size = bundle.stat().st_size
    bundle.unlink()
    return size


def password(test: Scenario) -> str:
    return base64.b64decode(test.lab.site.get("/api/v1/namespaces/till/secrets/till")["data"]["PASSWORD"]).decode()


def check_sent_once(test: Scenario, sent: int, size: int):
    test.check(
        "the hub has sent each blob once",
        abs(sent - size) < LAYER_BYTES / 2,
        f"{sent >> 20} MiB for {size >> 20} MiB of blobs",
    )


def expect_version(test: Scenario, version: str, hosts: list[Host], pin: str = ""):
    """`pin` is the digest that the containers must name, or a name that ends with it."""
    site = test.lab.site
    image = f"{IMAGE}:{version}@{pin.rpartition('@')[2]}"

    def runs():
        pods = site.items("/api/v1/namespaces/till/pods?labelSelector=app%3Dtill")
        found = sorted(
            (pod["spec"].get("nodeName"), pod["spec"]["containers"][0]["image"][: len(image)])
            for pod in pods
            if is_ready(pod)
        )
        return found == [(host.name, image) for host in hosts], found

    def has_migrated():
        job = site.get("/apis/batch/v1/namespaces/till/jobs/migrate")
        found = job["spec"]["template"]["spec"]["containers"][0]["image"]
        return found.startswith(image) and field(job, "status", "succeeded") == 1, found

    test.expect(f"{image} runs on {', '.join(checks.names(hosts))}", runs)
    test.expect("the chart's hook has run with that image", has_migrated)
    test.check("the chart has generated a password", len(password(test)) == 24)


def expect_missing_image_is_named(test: Scenario):
    site, image = test.lab.site, "registry.shop.example/forgotten:1.0.0"
    site.kubectl("run", "forgotten", "--image", image)

    def is_named():
        findings = field(test.lab.cluster(), "status", "health", "reasons", default=[])
        messages = [finding["message"] for finding in findings]
        return any(image in message and "pack.content.images" in message for message in messages), messages

    test.expect("the cluster's health names an image that no bundle had, and the remedy", is_named)
    site.kubectl("delete", "pod", "forgotten", "--now")


def expect_pod_starts(test: Scenario, pod: str, image: str, host: Host):
    site = test.lab.site
    site.kubectl("run", pod, "--image", image, "--overrides", f'{{"spec": {{"nodeName": "{host.name}"}}}}')

    def is_running():
        found = site.get(f"/api/v1/namespaces/default/pods/{pod}")
        states = [status["state"] for status in field(found, "status", "containerStatuses", default=[])]
        return is_ready(found), name(found) if is_ready(found) else states

    test.expect(f"a pod of {image} starts on {host.name}", is_running)
