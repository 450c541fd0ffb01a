"""promtool checks the hub's metrics, and the alert rules that Corbel ships."""

import base64
import os
import ssl
import subprocess
import urllib.request
from pathlib import Path

import pytest

from corbel_dev.lab.shell import PROJECT


@pytest.fixture(scope="session")
def promtool():
    path = os.environ.get("PROMTOOL")
    assert path, "PROMTOOL must be the path of Debian's promtool; `make conformance` sets it"

    def run(*arguments, stdin=None):
        result = subprocess.run([path, *arguments], input=stdin, capture_output=True, text=True, timeout=60)
        assert result.returncode == 0, result.stdout + result.stderr

    return run


def test_prometheus_reads_the_metrics_with_its_own_certificate(new_kubectl, hub, promtool, tmp_path):
    """The certificate alone makes its owner a member of `system:monitoring`, which needs no role binding."""
    key, request, certificate = (tmp_path / name for name in ["key", "request", "certificate"])
    subprocess.run(
        [
            "openssl",
            "req",
            "-new",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-subj",
            "/O=system:monitoring/CN=prometheus",
            "-keyout",
            key,
            "-out",
            request,
        ],
        check=True,
        capture_output=True,
    )
    name = new_kubectl.namespace
    new_kubectl(
        "create",
        "-f",
        "-",
        stdin={
            "apiVersion": "certificates.k8s.io/v1",
            "kind": "CertificateSigningRequest",
            "metadata": {"name": name},
            "spec": {
                "request": base64.b64encode(request.read_bytes()).decode(),
                "usages": ["client auth"],
                "signerName": "kubernetes.io/kube-apiserver-client",
            },
        },
    )
    new_kubectl("certificate", "approve", name)
    new_kubectl("wait", f"csr/{name}", "--for=jsonpath={.status.certificate}", "--timeout=30s")
    certificate.write_bytes(base64.b64decode(new_kubectl("get", "csr", name, "-o", "jsonpath={.status.certificate}")))
    context = ssl.create_default_context(cafile=hub.ca)
    context.load_cert_chain(certificate, key)
    with urllib.request.urlopen(hub.url + "/metrics", context=context) as response:
        page = response.read().decode()
    assert 'corbel_certificate_expiry_timestamp_seconds{namespace="",cluster="",certificate="server"} ' in page
    promtool("check", "metrics", stdin=page)


def test_alerts_fire_as_intended(promtool):
    promtool("check", "rules", PROJECT / "packaging" / "alerts.yaml")
    promtool("test", "rules", Path(__file__).with_name("alerts.yaml"))
