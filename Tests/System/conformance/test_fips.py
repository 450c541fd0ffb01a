"""OpenSSL's client checks which algorithms the hub accepts in FIPS mode."""

import subprocess

import pytest

from ..support import hub as serving
from .conftest import running


@pytest.fixture(scope="module")
def fips_hub(tmp_path_factory):
    servers = running(tmp_path_factory.mktemp("fips"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CORBEL_FIPS", "1")
        server = next(servers)
    yield server
    next(servers, None)


def handshake(server, options: str) -> str:
    command = ["openssl", "s_client", "-brief", "-connect", f"127.0.0.1:{server.port}", *options.split()]
    return subprocess.run(command, input="", capture_output=True, text=True, timeout=60).stderr


@pytest.mark.parametrize("options", ["-tls1_2 -cipher CHACHA20", "-groups X25519", "-tls1_3"])
def test_only_fips_mode_refuses(hub, fips_hub, options):
    assert "CONNECTION ESTABLISHED" in handshake(hub, options)
    assert "alert" in handshake(fips_hub, options)


@pytest.mark.parametrize("cipher", ["ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384"])
def test_approved_algorithms_win_over_the_preferred_ones(fips_hub, cipher):
    summary = handshake(fips_hub, f"-cipher CHACHA20:{cipher} -groups X25519:P-256")
    assert f"Ciphersuite: {cipher}" in summary and "ECDH, prime256v1" in summary


def test_the_cli_reaches_the_hub(fips_hub, monkeypatch):
    monkeypatch.setenv("CORBEL_FIPS", "1")
    subprocess.run([serving.program(), "pack", "list", "--kubeconfig", fips_hub.kubeconfig], check=True, timeout=60)
