"""A real hub and the real Helm render charts that ask about their cluster, from one revision to the next."""

import base64
import json
import re
import shutil
import subprocess
import time

import pytest

from . import stack
from .kubectl import Kubectl
from .test_receivers import eventually

LOGIN = """
{{- $old := lookup "v1" "Secret" .Release.Namespace .Release.Name }}
{{- if and .Release.IsUpgrade (not $old) }}{{ fail "an upgrade needs the current password" }}{{ end }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }} }
data:
  password: {{ dig "data" "password" (randAlphaNum 20 | b64enc) $old }}
{{- if .Release.IsUpgrade }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .Release.Name }}-upgraded},
 data: {number: "{{ .Release.Revision }}"}}
{{- end }}
"""
CLIENT = """
{{- $login := lookup "v1" "Secret" "shop" "cache" }}
{{- $_ := lookup "v1" "ConfigMap" "kube-system" "kube-proxy" }}
apiVersion: v1
kind: Secret
metadata: {name: client}
stringData: {url: "redis://:{{ $login.data.password | b64dec }}@cache"}
"""
CERTIFICATE = """
{{- $pair := genSelfSignedCert .Values.host nil (list .Values.host) 365 }}
apiVersion: v1
kind: Secret
metadata: {name: tls}
data:
  tls.crt: {{ $pair.Cert | b64enc }}
  tls.key: {{ $pair.Key | b64enc }}
  token: {{ genPrivateKey "ecdsa" | b64enc }}
"""
HASHES = """
apiVersion: v1
kind: Secret
metadata: {name: logins}
stringData:
  htpasswd: {{ htpasswd .Values.user .Values.password | quote }}
  bcrypt: {{ .Values.password | bcrypt | quote }}
  token: {{ randAlphaNum 20 | quote }}
  settings: |
    user = {{ .Values.user }}
    key = {{ randAlphaNum 20 }}
"""


class Kiosk:
    """A cluster without hosts. Each revision is marked as running, as its site would do."""

    def __init__(self, hub, directory):
        self.hub, self.directory = hub, directory
        self.kubectl = Kubectl(shutil.which("kubectl"), hub.kubeconfig, directory)
        self.revision = None
        self.kubectl.apply(*stack.packs())

    def push(self, name: str, template: str, values: str = "{}"):
        (self.directory / name / "templates").mkdir(parents=True)
        (self.directory / name / "Chart.yaml").write_text(f"apiVersion: v2\nname: {name}\nversion: 1.0.0\n")
        (self.directory / name / "values.yaml").write_text(values)
        (self.directory / name / "templates/objects.yaml").write_text(template)
        pushed = stack.corbel(self.hub, "pack", "push", self.directory / name)
        assert pushed.returncode == 0, pushed.stderr

    def apply(self, *layers: dict) -> str:
        """Runs a change, and returns its plan."""
        objects = stack.cluster(add_ons=list(layers))
        plan = stack.corbel(self.hub, "plan", "-f", "-", objects=objects)
        assert plan.returncode == 2, plan.stderr
        self.kubectl.apply(*objects)
        self.run_next_revision()
        return plan.stdout

    def run_next_revision(self):
        def latest():
            return self.kubectl.json("get", "edgecluster", "kiosk").get("status", {}).get("latestRevision")

        eventually(lambda: latest() != self.revision, True)
        self.revision = latest()
        self.kubectl(
            "patch",
            "edgecluster",
            "kiosk",
            "--subresource=status",
            "--type=merge",
            "-p",
            json.dumps({"status": {"currentRevision": self.revision}}),
        )
        again = json.loads(stack.corbel(self.hub, "plan", "kiosk", "-o", "json").stdout)
        assert all(not plan.get("layers") for plan in again["clusters"]), "a running revision renders as it did"

    def objects(self) -> dict[str, dict]:
        """Returns the objects of the revision by their names, with their secret values."""
        found = {}
        for layer in self.kubectl.json("get", "clusterrevision", self.revision)["spec"]["layers"]:
            if "content" not in layer:
                continue
            text = self.kubectl("get", "--raw", f"/v2/default/content/blobs/{layer['content']['digest']}")
            entries = self.kubectl.json("get", "secret", f"kiosk.layer.{layer['layer']}")["data"]
            text = re.sub(
                r"\{\{ \.corbel\.secret\.(\S+) }}",
                lambda key: json.dumps(decoded(entries[key[1]]))[1:-1],
                json.dumps(json.loads(text)["manifests"]),
            )
            found |= {item["metadata"]["name"]: item for item in json.loads(text)}
        return found


@pytest.fixture
def kiosk(own_hub, tmp_path) -> Kiosk:
    return Kiosk(own_hub, tmp_path)


def decoded(text: str) -> str:
    return base64.b64decode(text).decode()


def layer(name: str, pack: str, **values) -> dict:
    return stack.layer(
        name, "addon", pack, {"pack": {"namespace": "shop", "releaseNameOverride": name}, "charts": {pack: values}}
    )


def test_lookup_and_release_follow_the_revisions(kiosk):
    kiosk.push("login", LOGIN, "size: {memory: 1}")
    kiosk.push("client", CLIENT)
    others = [layer("queue", "login"), layer("client", "client")]
    plan = kiosk.apply(layer("cache", "login"), *others)
    first = kiosk.objects()
    password = decoded(first["cache"]["data"]["password"])
    assert first["client"]["stringData"]["url"] == f"redis://:{password}@cache"
    assert first["queue"]["data"] != first["cache"]["data"] and "cache-upgraded" not in first
    assert "finds nothing for ConfigMap kube-system/kube-proxy" in plan and "Secret shop/" not in plan

    plan = kiosk.apply(layer("cache", "login", size={"memroy": 2}), *others)
    second = kiosk.objects()
    assert second.pop("cache-upgraded")["data"] == {"number": "2"} and second == first
    assert "the nearest valid name is charts.login.size.memory" in plan and password not in plan


def test_hashes_and_files_follow_their_values(kiosk):
    def logins(generation=None, **values) -> tuple[dict, str]:
        pack = {"namespace": "shop", "generation": generation}
        plan = kiosk.apply(stack.layer("logins", "addon", "logins", {"pack": pack, "charts": {"logins": values}}))
        return kiosk.objects()["logins"]["stringData"], plan

    def accepts(hashed: str, password: str) -> bool:
        return (
            subprocess.run(["perl", "-e", "exit(crypt($ARGV[1], $ARGV[0]) ne $ARGV[0])", hashed, password]).returncode
            == 0
        )

    kiosk.push("logins", HASHES, "{user: ann, password: first-word}")
    first, _ = logins()
    assert accepts(first["bcrypt"], "first-word") and accepts(first["htpasswd"].removeprefix("ann:"), "first-word")

    second, plan = logins(password="second-word")
    assert accepts(second["bcrypt"], "second-word") and accepts(second["htpasswd"].removeprefix("ann:"), "second-word")
    assert second["token"] == first["token"] and "pack.generation" not in plan

    third, _ = logins(password="second-word", user="bob")
    assert third["htpasswd"].startswith("bob:") and third["bcrypt"] == second["bcrypt"]
    assert third["settings"] == first["settings"].replace("user = ann", "user = bob")

    fourth, plan = logins(generation=2, password="second-word", user="bob")
    assert fourth["token"] != first["token"] and fourth["settings"] != third["settings"]
    assert "pack.generation has changed" in plan


def test_a_certificate_follows_its_name_and_is_renewed(kiosk):
    def certificate() -> tuple[str, str]:
        data = kiosk.objects()["tls"]["data"]
        shown = subprocess.run(
            ["openssl", "x509", "-noout", "-subject", "-pubkey"],
            input=decoded(data["tls.crt"]),
            capture_output=True,
            text=True,
            check=True,
        )
        public = subprocess.run(
            ["openssl", "pkey", "-pubout"], input=decoded(data["tls.key"]), capture_output=True, text=True, check=True
        )
        assert public.stdout in shown.stdout, "the key belongs to the certificate"
        return shown.stdout, data["token"]

    kiosk.push("site", CERTIFICATE, "host: old.example")
    kiosk.apply(layer("site", "site"))
    first, token = certificate()
    assert "is issued again" in kiosk.apply(layer("site", "site", host="new.example"))
    second, kept = certificate()
    assert "old.example" in first and "new.example" in second and kept == token

    # The stored certificate is replaced by one that has used up its validity.
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-noenc",
            "-subj",
            "/CN=new.example",
            "-addext",
            "subjectAltName=DNS:new.example",
            "-keyout",
            "key",
            "-out",
            "new.crt",
        ],
        cwd=kiosk.directory,
        check=True,
        capture_output=True,
    )
    expired = subprocess.run(
        ["openssl", "x509", "-in", "new.crt", "-key", "key", "-days", "-1"],
        cwd=kiosk.directory,
        check=True,
        capture_output=True,
    ).stdout
    keys = kiosk.kubectl.json("get", "clusterrevision", kiosk.revision)["spec"]["layers"][-1]["secretKeys"]
    [renewal] = [key for key in keys if key.endswith("-renewal")]
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    entries = {renewal: now, renewal.removesuffix("-renewal"): base64.b64encode(expired).decode()}
    kiosk.kubectl("annotate", "secret", "kiosk.layer.site", "corbel.dev/confirm-data-loss=kiosk.layer.site")
    kiosk.kubectl("patch", "secret", "kiosk.layer.site", "--type=merge", "-p", json.dumps({"stringData": entries}))
    kiosk.run_next_revision()
    third, kept = certificate()
    assert "new.example" in third and third != second and kept == token
