"""Single sign-on through a real OpenID Connect provider: the console's code flow, and ID tokens at the API."""

import base64
import hashlib
import subprocess
from urllib.parse import parse_qs, urlencode, urlsplit

import pytest

from ..support import hub as serving
from .glewlwyd import Glewlwyd, browser, free_port

SECRET = "client-secret"
USER = "ada@example.com"


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    with Glewlwyd(tmp_path_factory.mktemp("provider")) as running:
        running.add_user("ada", ["operators", "staff"])
        yield running


@pytest.fixture(scope="module")
def hub(provider, tmp_path_factory):
    directory, port = tmp_path_factory.mktemp("hub"), free_port()
    redirect = f"https://127.0.0.1:{port}/session/oidc/callback"
    for client in ["by-options", "by-object", "other"]:
        provider.add_client(client, SECRET, redirect + ("/acme" if client == "by-object" else ""))
    (directory / "secret").write_text(SECRET)
    settings = {
        "client-secret-file": directory / "secret",
        "ca-file": provider.ca,
        "username-claim": "email",
        "groups-claim": "groups",
    }
    server = serving.Hub(
        serving.program(),
        directory,
        [
            f"--oidc-issuer-url={provider.issuer}",
            "--oidc-client-id=by-options",
            f"--oidc-redirect-url={redirect}",
            "--oidc-groups-prefix=oidc:",
            *(f"--oidc-{key}={value}" for key, value in settings.items()),
        ],
    )
    server.port = port
    try:
        server.start()
        for words in [
            ["tenant", "create", "acme"],
            [
                "identity-provider",
                "set",
                provider.issuer,
                "--tenant=acme",
                "--client-id=by-object",
                *(f"--{key}={value}" for key, value in settings.items()),
            ],
        ]:
            subprocess.run([server.program, *words, "--kubeconfig", server.kubeconfig], check=True)
        yield server
        server.stop()
    finally:
        server.kill()


@pytest.mark.parametrize("tenant, client", [("default", "by-options"), ("acme", "by-object")])
def test_console_signs_in_once_with_each_code(hub, provider, tenant, client):
    session = browser(hub.ca)
    session.headers.update({"Sec-Fetch-Site": "same-origin", "Accept": "text/html"})
    start = session.get(f"{hub.url}/session/oidc?tenant={tenant}&to=/settings/account", allow_redirects=False)
    assert start.is_redirect, start.text
    thief = browser(hub.ca)
    thief.cookies.update(session.cookies)
    callback = provider.authorize("ada", client, start.headers["Location"])
    assert browser(hub.ca).get(callback).status_code == 400, "another browser has no use for the code"

    page = session.get(callback)
    assert page.ok and USER in page.text and "oidc:operators" in page.text, page.text
    assert thief.get(callback).status_code == 403


@pytest.mark.parametrize("client, status", [("by-options", 201), ("other", 401)])
def test_api_accepts_only_id_tokens_of_its_client(hub, provider, client, status):
    verifier, redirect = 43 * "v", f"{hub.url}/session/oidc/callback"
    query = urlencode(
        {
            "response_type": "code",
            "client_id": client,
            "redirect_uri": redirect,
            "scope": "openid",
            "nonce": client,
            "code_challenge": base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"="),
            "code_challenge_method": "S256",
        }
    )
    [code] = parse_qs(urlsplit(provider.authorize("ada", client, f"{provider.issuer}/auth?{query}")).query)["code"]
    token = (
        browser(provider.ca)
        .post(
            f"{provider.issuer}/token",
            auth=(client, SECRET),
            data={
                "grant_type": "authorization_code",
                "code": code,
                "redirect_uri": redirect,
                "code_verifier": verifier,
            },
        )
        .json()["id_token"]
    )

    review = browser(hub.ca).post(
        f"{hub.url}/apis/authentication.k8s.io/v1/selfsubjectreviews",
        headers={"Authorization": f"Bearer {token}"},
        json={"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"},
    )
    assert review.status_code == status, review.text
    if review.ok:
        user = review.json()["status"]["userInfo"]
        assert user["username"].endswith(USER) and {"oidc:operators", "oidc:staff"} <= set(user["groups"])
