"""A site copies local and CSI volumes to a bucket with restic, also without its hub, and restores them.

The screenshots are in .build/screenshots/volume-backups."""

import json
import re
import time
from pathlib import Path

from corbel_dev.lab import containers, releases
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.lab import CLUSTER, control_plane, resource

from .. import checks
from ..reference import bundle, profiles
from ..scenario import PROVISIONING, Scenario
from ..stateful import database, local_volumes
from . import snapshots
from .local_ui import browser

ON_REQUEST = True
blocker = releases.blocker
DRIVER = (profiles.FILES / "csi-hostpath.yaml").read_text()
DRIVER_IMAGES = re.findall(r"image: (\S+)", DRIVER)
BACKUPS = "/apis/corbel.dev/v1alpha1/namespaces/corbel-backup/volumebackups"
RATE_KBPS = 8000
MEBIBYTES = 20
# Files whose attributes a restore has to keep.
FILL = f"""cd /volume; head -c {MEBIBYTES}m /dev/urandom > big; mkdir private; echo 1 > 'private/a b'
ln -s /etc/passwd link; ln big hard; chown -R 7:8 private; chmod 2750 private .; sync"""
DESCRIBE = "cd /volume; find . | sort | while read f; do stat -c '%n %a %u %g %F' \"$f\"; done; sha256sum big private/*"


def prepare(directory: Path):
    local_volumes.download()
    for image in DRIVER_IMAGES:
        releases.image(image)
    (directory / "driver.yaml").write_text(f"{bundle.snapshot_crds()}\n---\n{DRIVER}")


def run(test: Scenario):
    test.ignored_health = ["ResourceThreshold"]
    with snapshots.bucket(test):
        postgresql = create_site(test)
        files = back_up_without_hub(test)
        restore_database(test, postgresql)
        restore_in_console(test, files)
        back_up_from_snapshot(test)
        report_failure(test)
        replace_host(test, files)


def create_site(test: Scenario) -> database.Database:
    lab = test.lab
    local_volumes.push(lab.hub)
    for image in DRIVER_IMAGES:
        lab.hub.corbel("image", "push", releases.image(image), image)
    lab.hub.corbel(
        "pack",
        "push",
        lab.directory / "driver.yaml",
        "--name=hostpath",
        "--pack-version=1.0.0",
        "--target-namespace=kube-system",
    )
    layer = {"name": "hostpath", "type": "addon", "pack": {"name": "hostpath", "version": "1.0.0"}}
    lab.hub.apply(resource("ClusterProfile", "hostpath", {"type": "add-on", "version": "1.0.0", "layers": [layer]}))
    lab.hub.apply(snapshots.CREDENTIALS)
    policy = {"s3": snapshots.S3, "volumes": {"keep": 2, "rateKbps": RATE_KBPS, "selector": "backup!=false"}}
    control, worker = test.start_hosts(2)
    pools = [control_plane([control]), {"name": "workers", "role": "worker", "hosts": [worker.name]}]
    test.create_cluster(
        pools,
        profiles=[*local_volumes.PROFILES, {"name": "hostpath", "version": "1.0.0"}],
        backup=policy,
        health={"alertAfter": "5s"},
    )
    postgresql = database.Database(test)
    postgresql.start()
    return postgresql


def start_application(test: Scenario, app: str, host: str, **claim):
    """Starts a pod with a volume that the policy does not select yet."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "100Mi"}}} | claim
    metadata = {"name": app, "namespace": "default", "labels": {"backup": "false"}}
    container = {"name": app, "image": containers.NGINX_IMAGE, "command": ["sleep", "86400"]}
    container["volumeMounts"] = [{"name": "data", "mountPath": "/volume"}]
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    pod["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": app}}]
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [host]}]}
    pod["affinity"] = {
        "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": term}]}
    }
    template = {"metadata": {"labels": {"app": app}}, "spec": pod}
    objects = [
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata}
        | {"spec": {"selector": {"matchLabels": {"app": app}}, "template": template}},
    ]
    test.lab.site.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    test.expect(f"{app} runs", lambda: (True, shell(test, app, "true")))


def shell(test: Scenario, app: str, script: str) -> str:
    return test.lab.site.kubectl("exec", "-n", "default", f"deployment/{app}", "--", "sh", "-ec", script)


def points(test: Scenario, claim: str) -> list[dict]:
    return field(test.lab.site.get(f"{BACKUPS}/{claim.replace('/', '.')}"), "status", "backups", default=[])


def expect_first_backup(test: Scenario, app: str, consistency: str):
    test.lab.site.kubectl("label", "-n", "default", "pvc", app, "backup-")
    test.expect(f"the site backs up {app}", lambda: (bool(points(test, f"default/{app}")), ""), 600)
    found = points(test, f"default/{app}")[0]
    test.check(f"the backup is {consistency}", found["consistency"] == consistency, found)


def expect_files(test: Scenario, app: str, files: str):
    test.expect(f"{app} runs again", lambda: (True, shell(test, app, "true")))
    test.check("its files and their attributes are back", (seen := shell(test, app, DESCRIBE)) == files, seen)


def volume(test: Scenario, verb: str, *words: str) -> str:
    return test.lab.hub.corbel("volume", verb, CLUSTER, *words, "--timeout", "8m")


def bucket_bytes() -> int:
    return sum(map(int, re.findall(r"<Key>edge/volumes.restic/.*?<Size>(\d+)", snapshots.listing())))


def back_up_without_hub(test: Scenario) -> str:
    hub = test.lab.hub
    start_application(test, "files", "host-2")
    shell(test, "files", FILL)
    test.expect(
        "the hub names a volume without a backup",
        lambda: (bool(re.search(r"default/files +none", seen := hub.corbel("volume", "list", CLUSTER))), seen),
    )
    test.expect("the schedule has reached the database", lambda: (bool(points(test, database.CLAIM)), ""), 600)
    hub.kill()
    start = time.monotonic()
    expect_first_backup(test, "files", "Inconsistent")
    least = MEBIBYTES * 2**20 * 8 / (RATE_KBPS * 1000)
    test.check(
        f"the rate limit makes it take over {least:.0f} s", (took := time.monotonic() - start) > least, f"{took:.0f} s"
    )
    hub.start()
    test.expect("the site connects again", lambda: (True, hub.corbel("volume", "list", CLUSTER, "default/files")))
    test.expect_green()
    before = bucket_bytes()
    for number in range(2):
        shell(test, "files", f"echo {number} >> '/volume/private/a b'")
        volume(test, "backup", "default/files")
    added = bucket_bytes() - before
    test.check("later backups add little", before > MEBIBYTES << 20 and added < 100_000, f"{added} to {before} bytes")
    test.check("the newest two are kept", len(points(test, "default/files")) == 2)
    test.say("\n" + hub.corbel("volume", "list", CLUSTER, "default/files"))
    return shell(test, "files", DESCRIBE)


def restore_database(test: Scenario, postgresql: database.Database):
    with postgresql.writing():
        start = time.monotonic()
        taken = volume(test, "backup", database.CLAIM)
        end = time.monotonic()
        test.check("the database's hooks quiesce it", "Quiesced" in taken, taken)
    with postgresql.writing():
        refusal = test.lab.hub.attempt("volume", "restore", CLUSTER, database.CLAIM, "--overwrite", "data")
        test.check(
            "a restore needs the claim's name", "--overwrite data-postgresql-0" in refusal.stderr, refusal.stderr
        )
    overlaps = []

    def sample():
        pods = test.lab.site.items("/api/v1/pods")
        writes = any(
            "restic restore" in json.dumps(pod["spec"]) and pod["status"]["phase"] == "Running" for pod in pods
        )
        overlaps.append((writes, any(name(pod) == "postgresql-0" for pod in pods)))

    with checks.sampling(sample, 0.3):
        volume(test, "restore", database.CLAIM, "--overwrite", "data-postgresql-0")
    test.check("it has no pod while its data is written", (True, False) in overlaps and (True, True) not in overlaps)
    postgresql.expect_rows_from(start, end)


def restore_in_console(test: Scenario, files: str):
    shell(test, "files", "cd /volume; rm -r private link; echo x >> big; touch extra; chmod 777 .")
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        page.open("/setup")
        page.set_up(test.lab.hub.log.read_text())
        page.open(f"/clusters/default/{CLUSTER}/backups")
        page.see("default/files Backed up", within="Volumes")
        page.inspect("backups")
        page.open(f"/clusters/default/{CLUSTER}/backups/volumes/default/files/restore")
        page.click("Show the plan")
        page.fill({"Type files to confirm": "files"})
        page.inspect("restore")
        page.click("Restore")
        page.see("default/files Completed", within="Restores", seconds=300)
        page.inspect("volumes")
    expect_files(test, "files", files)


def back_up_from_snapshot(test: Scenario):
    site = test.lab.site
    start_application(test, "photos", "host-1", storageClassName="hostpath")
    shell(test, "photos", FILL.replace(f"{MEBIBYTES}m", "1m"))
    files = shell(test, "photos", DESCRIBE)
    expect_first_backup(test, "photos", "CrashConsistent")

    def is_tidy():
        left = site.kubectl("get", "pods,pvc,volumesnapshots", "-A", "-l", "corbel.dev/volume-task", "-o", "name")
        left += site.kubectl("get", "secrets", "-n", "corbel-backup", "-o", "name")
        left += site.kubectl("get", "volumesnapshotcontents", "-o", "name")
        return not left and len(site.items("/api/v1/persistentvolumes")) == 3, left

    test.expect("no snapshot, clone or credential stays behind", is_tidy)
    site.kubectl("delete", "-n", "default", "pvc", "photos", "--wait=false")
    site.kubectl("delete", "-n", "default", "pods", "-l", "app=photos")
    site.kubectl("wait", "-n", "default", "--for=delete", "pvc/photos")
    test.say("a deleted claim is restored without a confirmation")
    volume(test, "restore", "default/photos")
    expect_files(test, "photos", files)


def report_failure(test: Scenario):
    hub = test.lab.hub
    hub.apply(snapshots.CREDENTIALS | {"stringData": {"AWS_ACCESS_KEY_ID": "wrong", "AWS_SECRET_ACCESS_KEY": "wrong"}})
    test.expect(
        "with wrong credentials, a backup fails",
        lambda: ("failed" in (seen := hub.attempt("volume", "backup", CLUSTER, "default/files").stderr), seen),
    )
    alert = "VolumeBackupFailed +Firing.*default/files"
    test.expect("the hub raises an alert", lambda: (bool(re.search(alert, seen := hub.corbel("alert", "list"))), seen))
    test.say("\n" + hub.corbel("volume", "list", CLUSTER))
    hub.apply(snapshots.CREDENTIALS)
    test.expect("with the right ones, it succeeds", lambda: (True, volume(test, "backup", "default/files")))
    test.expect_green()


def replace_host(test: Scenario, files: str):
    lab = test.lab
    [pod] = lab.site.items("/api/v1/namespaces/default/pods?labelSelector=app=files")
    test.require("a local volume is on the worker", pod["spec"]["nodeName"] == "host-2" and is_ready(pod))
    lab.hosts["host-2"].cut_power()
    lab.hub.corbel("host", "revoke", "host-2")
    spec = lab.cluster()["spec"]
    lab.hub.apply(resource("EdgeCluster", CLUSTER, spec | {"pools": spec["pools"][:1]}))
    test.expect("the worker is lost", lambda: (len(lab.nodes()) == 1, ""), PROVISIONING)
    volume(test, "restore", "default/files", "--overwrite", "files")
    expect_files(test, "files", files)
