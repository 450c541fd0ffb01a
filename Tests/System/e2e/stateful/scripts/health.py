"""Creates the file system, and copies Ceph's health to a ConfigMap, as Rook copies it to its CephCluster."""

import json
import os
import ssl
import time
from pathlib import Path
from urllib.request import Request, urlopen

import rados

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
URL = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}/api/v1/namespaces/kube-system/configmaps/ceph-health"

cluster = rados.Rados(conffile="/etc/ceph/ceph.conf")
cluster.connect()
trust = ssl.create_default_context(cafile=ACCOUNT / "ca.crt")


def command(prefix: str, **arguments):
    status, output, message = cluster.mon_command(json.dumps({"prefix": prefix, "format": "json", **arguments}), b"")
    if status:
        raise OSError(message)
    return json.loads(output or "null")


def report():
    if not command("fs ls"):
        for pool in ["metadata", "data"]:
            command("osd pool create", pool=pool, pg_num=4)
        command("fs new", fs_name="lab", metadata="metadata", data="data")
    health = command("health")
    data = {"health": health["status"], "checks": " ".join(sorted(health["checks"]))}
    headers = {"Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}"}
    headers["Content-Type"] = "application/merge-patch+json"
    urlopen(
        Request(URL, json.dumps({"data": data}).encode(), headers, method="PATCH"), timeout=5, context=trust
    ).close()


while True:
    try:
        report()
    except OSError as error:
        print(error, flush=True)
    time.sleep(5)
