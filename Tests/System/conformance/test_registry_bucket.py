"""The registry in a bucket of SeaweedFS, which checks signatures, shared by two hubs; and backups there."""

import hashlib
import http.client
import json
import os
import socket
import ssl
import subprocess
import time

import pytest

from ..support import hub as serving
from ..support import seaweedfs


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


@pytest.fixture(scope="module")
def bucket(tmp_path_factory):
    """The URL of a bucket that accepts objects."""
    with seaweedfs.serving(tmp_path_factory.mktemp("s3"), free_ports(seaweedfs.PORT_COUNT)) as url:
        yield url


def hub_with(bucket: str, directory, secret: str = seaweedfs.SECRET) -> serving.Hub:
    directory.mkdir()
    return serving.Hub(serving.program(), directory, seaweedfs.hub_options(bucket, directory, secret))


@pytest.fixture
def hubs(bucket, tmp_path):
    both = [hub_with(bucket, tmp_path / name).start() for name in ["one", "two"]]
    yield both
    for hub in both:
        hub.kill()


def send(hub, method: str, path: str, body: bytes = b"", status: int = 200, headers: dict = None):
    if headers is None:
        headers = {}
    connection = http.client.HTTPSConnection("127.0.0.1", hub.port, context=ssl.create_default_context(cafile=hub.ca))
    connection.request(method, path, body, {"Authorization": f"Bearer {hub.token()}"} | headers)
    response = connection.getresponse()
    response.body = response.read()
    assert response.status == status, response.body[:1000]
    return response


@pytest.mark.parametrize("size", [0, 1000, 8 << 20, (20 << 20) + 1])
def test_any_hub_continues_an_upload(hubs, size):
    one, two = hubs
    blob = os.urandom(size)
    digest = "sha256:" + hashlib.sha256(blob).hexdigest()
    path = f"/v2/default/app/blobs/{digest}"
    upload = send(one, "POST", "/v2/default/app/blobs/uploads/", status=202).headers["Location"]
    send(one, "PATCH", upload, blob[: size // 2], 202)
    send(two, "PATCH", upload, blob[size // 2 : size - 10], 202)
    send(two, "GET", path, status=404)
    send(one, "PUT", f"{upload}?digest={digest}", blob[size - 10 :], 201)
    assert send(two, "GET", path).body == blob
    send(two, "GET", upload, status=404)
    if size:
        assert send(two, "GET", path, status=206, headers={"Range": "bytes=500-"}).body == blob[500:]

    manifest = json.dumps({"schemaVersion": 2, "config": {"digest": digest, "size": size}}).encode()
    location = send(one, "PUT", "/v2/default/app/manifests/v1", manifest, 201).headers["Location"]
    assert json.loads(send(two, "GET", "/v2/default/app/tags/list").body)["tags"] == ["v1"]
    for status in [200, 404]:
        send(two, "POST", "/v2/_corbel/gc?gracePeriodSeconds=0")
        send(one, "HEAD", path, status=status)
        send(one, "DELETE", location, status=202 if status == 200 else 404)


def test_wrong_key_stops_the_start(bucket, tmp_path):
    hub = hub_with(bucket, tmp_path / "hub", secret="wrong")
    result = subprocess.run(
        [hub.program, "serve", "--data-dir", hub.data, "--listen", "127.0.0.1:0", *hub.options],
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert result.returncode == 1 and "SignatureDoesNotMatch" in result.stderr


def corbel(*arguments, status: int = 0) -> str:
    result = subprocess.run([serving.program(), *arguments], capture_output=True, text=True)
    assert result.returncode == status, result.stderr
    return result.stdout


def test_a_scheduled_backup_in_a_bucket_and_the_key_restore_the_hub(hubs, bucket, tmp_path):
    hub, blob = hubs[0], os.urandom(9 << 20)
    digest = "sha256:" + hashlib.sha256(blob).hexdigest()
    upload = send(hub, "POST", "/v2/default/app/blobs/uploads/", status=202).headers["Location"]
    send(hub, "PUT", f"{upload}?digest={digest}", blob, 201)
    admin, credentials = f"--kubeconfig={hub.kubeconfig}", f"--bucket-credentials={tmp_path}/one/key"
    key = tmp_path / "recovery.key"
    key.write_text(corbel("hub", "recovery-key", admin))

    seaweedfs.hub_options(bucket, tmp_path, "wrong")
    policy = ["hub", "backup-policy", admin, "--every=24h", f"--bucket={bucket}/backups"]
    corbel(*policy, f"--bucket-credentials={tmp_path}/key", status=1)
    corbel(*policy, credentials)
    deadline = time.monotonic() + 300
    while "endTime" not in (first := json.loads(corbel("hub", "backups", admin, "--output=json")))["job"]:
        assert time.monotonic() < deadline, first
        time.sleep(1)
    assert len(first["backups"]) == 1 and seaweedfs.SECRET not in str(first), first
    corbel("hub", "backup-policy", admin, "--keep=1")
    [last] = json.loads(corbel("hub", "backups", admin, "--create", "--output=json"))["backups"]
    assert last not in first["backups"]

    hub.kill()
    (tmp_path / "new").mkdir()
    new = serving.Hub(serving.program(), tmp_path / "new")
    source = [f"{bucket}/backups/{last['name']}", credentials, f"--recovery-key={key}"]
    corbel("backup", "verify", *source)
    corbel("backup", "restore", f"--data-dir={new.data}", "--from", *source)
    hubs.append(new.start())
    assert send(new, "GET", f"/v2/default/app/blobs/{digest}").body == blob
