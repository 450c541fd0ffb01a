"""Searches a site's API for keys and passwords, as somebody who may read everything."""

import base64
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager

from corbel_dev.lab.host import Host

from . import checks
from .scenario import Scenario

PKI = "/etc/kubernetes/pki"


def keys(host: Host) -> list[bytes]:
    """Returns a line of each key that the control-plane hosts of kubeadm share."""
    files = ["ca.key", "sa.key", "front-proxy-ca.key", "etcd/ca.key"]
    # An RSA key starts with its modulus, which its certificate also has. The last full line is secret.
    lines = [host.path(f"{PKI}/{file}").read_bytes().splitlines()[-3] for file in files]
    return lines + re.findall(rb'"secret": ?"([^"]+)"', host.path(f"{PKI}/corbel-encryption.json").read_bytes())


def holders(objects: list[dict], secrets: list[bytes]) -> set[str]:
    """Returns the objects that contain any of the secrets, also below several layers of base64."""
    return {
        f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"
        for item in objects
        if any(secret in text for text in decoded(json.dumps(item).encode()) for secret in secrets)
    }


def decoded(text: bytes) -> Iterator[bytes]:
    yield text
    for word in re.findall(rb"[A-Za-z0-9+/]{8,}", text):
        if len(word) % 4 != 1:
            yield from decoded(base64.b64decode(word + b"=="))


def search(test: Scenario, secrets: list[bytes]) -> set[str]:
    site = test.lab.site
    kinds = site.kubectl("api-resources", "--verbs=list", "--output=name").split()
    return holders(json.loads(site.kubectl("get", ",".join(kinds), "-A", "--output=json"))["items"], secrets)


def check_hidden(test: Scenario, what: str, secrets: list[bytes]):
    found = search(test, secrets)
    test.check(f"no object of the site reveals {what}", not found, found or "")


@contextmanager
def watching_keys(test: Scenario, host: Host):
    """Searches all Secrets for the keys of a host while the block runs, and all objects afterwards."""
    secrets = keys(host)
    found = set()
    with checks.sampling(lambda: found.update(holders(test.lab.site.items("/api/v1/secrets"), secrets)), interval=3):
        yield
    test.check("no Secret has revealed a CA key meanwhile", not found, found or "")
    check_hidden(test, "a CA key", secrets)
