"""A bucket of SeaweedFS, an S3 server that checks signatures. `WEED` names the program."""

import contextlib
import json
import os
import subprocess
import time
from pathlib import Path

KEY, SECRET = "corbel", "a/secret+key"
PORT_COUNT = 8


@contextlib.contextmanager
def serving(directory: Path, free_ports):
    """Yields the URL of a bucket that accepts objects. It keeps those of an earlier server in the directory."""
    identity = {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    names = [f"{part}.port{kind}" for part in ["s3", "master", "volume", "filer"] for kind in ["", ".grpc"]]
    ports = dict(zip(names, free_ports, strict=True))
    url = f"http://127.0.0.1:{ports['s3.port']}/registry"
    put = [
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
        "-X",
        "PUT",
    ]
    with (
        open(directory / "log", "w") as log,
        subprocess.Popen(
            [
                os.environ["WEED"],
                "server",
                f"-dir={directory}",
                "-ip=127.0.0.1",
                "-s3",
                "-s3.config=s3.json",
                "-s3.port.iceberg=0",
                "-master.volumeSizeLimitMB=128",
                "-volume.max=32",
                "-volume.minFreeSpace=0",
                *(f"-{name}={port}" for name, port in ports.items()),
            ],
            cwd=directory,
            stderr=log,
        ) as server,
    ):
        try:
            deadline = time.monotonic() + 120
            while True:
                # This fails if the bucket exists.
                subprocess.run([*put, url], capture_output=True)
                if subprocess.run([*put, "--data", "ready", f"{url}/ready"], capture_output=True).returncode == 0:
                    break
                assert time.monotonic() < deadline, (directory / "log").read_text()[-3000:]
                time.sleep(0.5)
            yield url
        finally:
            server.kill()


def hub_options(bucket: str, directory: Path, secret: str = SECRET) -> list[str]:
    """Writes credentials into a directory, and returns the options of a hub that has its registry in the bucket."""
    (directory / "key").write_text(f"AWS_ACCESS_KEY_ID={KEY}\nAWS_SECRET_ACCESS_KEY={secret}\n")
    return ["--registry-bucket", f"{bucket}/a/prefix", "--registry-credentials", str(directory / "key")]
