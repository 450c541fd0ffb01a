"""A site takes encrypted etcd snapshots, also without its hub, and copies them to the hub and to an S3 bucket.

It needs SeaweedFS as the S3 server: make e2e SCENARIO=snapshots WEED=PATH"""

import base64
import json
import os
import subprocess
from contextlib import contextmanager

from corbel_dev.lab.api import field, name
from corbel_dev.lab.lab import CLUSTER, SITE_NAMESPACE, control_plane, edge_cluster, resource
from corbel_dev.lab.network import HUB_ADDRESS
from corbel_dev.lab.shell import run as run_program

from ..scenario import Scenario
from .revoke import expect_refused

IS_SMALL = True
ON_REQUEST = True
SNAPSHOTS = "/apis/corbel.dev/v1alpha1/etcdsnapshots"
BUCKET = f"http://{HUB_ADDRESS}:8333/backups"
KEY, SECRET = "corbel", "a/secret+key"
S3 = {"url": f"{BUCKET}/edge", "credentialsFrom": {"name": "bucket"}}
CREDENTIALS = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "bucket", "namespace": "default"},
    "stringData": {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET},
}
CURL = [
    "curl",
    "--fail",
    "-s",
    "--max-time",
    "20",
    "--aws-sigv4",
    "aws:amz:us-east-1:s3",
    "-u",
    f"{KEY}:{SECRET}",
    "-H",
    "x-amz-content-sha256: UNSIGNED-PAYLOAD",
]


def run(test: Scenario):
    lab = test.lab
    test.require("WEED names the SeaweedFS program", os.access(os.environ.get("WEED", ""), os.X_OK))
    hosts = test.provision(1)

    def scheduled():
        found = states(lab.hub.api)
        return any(".scheduled-" in each and state == "Stored" for each, state in found.items()), found

    test.expect("by default, a scheduled snapshot reaches the hub", scheduled)
    lab.hub.corbel("snapshot", "create", CLUSTER, "--name", "first", "--timeout", "2m")
    check_archive(test, f"{CLUSTER}.first", hub_key(test))

    lab.hub.kill()
    offline = f"{CLUSTER}.offline"

    def request(namespace: str):
        snapshot = resource("EtcdSnapshot", offline, {"clusterName": CLUSTER})
        snapshot["metadata"]["namespace"] = namespace
        lab.site.kubectl("create", "-f", "-", input=json.dumps(snapshot))

    expect_refused(test, "the site refuses a snapshot in another namespace", lambda: request("default"), SITE_NAMESPACE)
    request(SITE_NAMESPACE)
    expect_state(test, "the site takes a snapshot without the hub", lab.site, offline, "Taken")
    lab.hub.start()
    expect_state(test, "it reaches the hub when that is back", lab.hub.api, offline, "Stored")

    with bucket(test):
        use_bucket(test, hosts)


def use_bucket(test: Scenario, hosts):
    lab = test.lab
    own_key = lab.directory / "own.agekey"
    run_program("age-keygen", "-o", own_key)
    backup = {"recipient": run_program("age-keygen", "-y", own_key).strip(), "s3": S3}
    test.roll_out(test.propose([CREDENTIALS, edge_cluster([control_plane(hosts)], backup=backup)]))
    test.expect("the policy is in effect", lambda: ("s3" in lab.cluster()["status"]["settings"].get("backup", {}), ""))
    remote = f"{CLUSTER}.remote"
    lab.hub.corbel("snapshot", "create", CLUSTER, "--name", "remote", "--timeout", "3m")
    test.check("a snapshot goes to the bucket", f"edge/default/{remote}/" in listing(), listing())
    check_archive(test, remote, own_key)
    attempt = ["age", "--decrypt", "--identity", hub_key(test), lab.directory / f"{remote}.tar.gz.age"]
    test.check("the hub's key does not open it", b"no identity" in subprocess.run(attempt, capture_output=True).stderr)
    for each in [remote, f"{CLUSTER}.first"]:
        lab.hub.corbel("snapshot", "delete", each, "--yes", "--timeout", "2m")
        test.check(f"deleting {each} removes it from the site", each not in states(lab.site), states(lab.site))
    test.check("and from the bucket", ".tar.gz.age" not in listing(), listing())
    test.say("\n" + lab.hub.corbel("snapshot", "list", CLUSTER))


def states(api) -> dict[str, str]:
    """Returns the phase of each snapshot, and its failure if it has one."""
    return {
        name(item): " ".join(filter(None, [field(item, "status", "phase"), field(item, "status", "failure")]))
        for item in api.items(SNAPSHOTS)
    }


def expect_state(test: Scenario, what: str, api, snapshot: str, phase: str):
    def is_in_phase():
        found = states(api)
        return found.get(snapshot, "").startswith(phase), found

    test.expect(what, is_in_phase)


def hub_key(test: Scenario):
    """Returns a file with the key that the hub has generated for the cluster's snapshots."""
    secret = test.lab.hub.api.get(f"/api/v1/namespaces/default/secrets/{CLUSTER}.snapshot-key")
    key = test.lab.directory / "hub.agekey"
    key.write_bytes(base64.b64decode(secret["data"]["identity"]))
    return key


def check_archive(test: Scenario, snapshot: str, key):
    archive, plain = (test.lab.directory / f"{snapshot}.{suffix}" for suffix in ["tar.gz.age", "tar.gz"])
    test.lab.hub.corbel("snapshot", "download", snapshot, "--to", archive)
    run_program("age", "--decrypt", "--identity", key, "--output", plain, archive)
    members = run_program("tar", "tzf", plain).split()
    wanted = {"metadata.json", "etcd.db", "pki/ca.key", "pki/sa.key", "pki/etcd/ca.key", "pki/corbel-encryption.json"}
    test.check(f"age and tar open {snapshot}", wanted <= set(members), members)
    plain.unlink()


def curl(*words) -> subprocess.CompletedProcess:
    return subprocess.run([*CURL, *words], capture_output=True, text=True)


def listing() -> str:
    return curl(f"{BUCKET}?list-type=2").stdout


@contextmanager
def bucket(test: Scenario):
    directory = test.lab.directory / "s3"
    directory.mkdir()
    identity = {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    command = [
        os.environ["WEED"],
        "server",
        f"-dir={directory}",
        f"-ip={HUB_ADDRESS}",
        "-s3",
        "-s3.config=s3.json",
        "-s3.port.iceberg=0",
        "-master.volumeSizeLimitMB=128",
        "-volume.max=32",
        "-volume.minFreeSpace=0",
    ]
    with open(directory / "log", "w") as log, subprocess.Popen(command, cwd=directory, stderr=log) as server:
        try:
            for what, words in [("exists", [BUCKET]), ("accepts objects", ["--data", "ready", f"{BUCKET}/ready"])]:
                test.expect(f"the bucket {what}", lambda: (curl("-X", "PUT", *words).returncode == 0, log.name))
            yield
        finally:
            server.kill()
