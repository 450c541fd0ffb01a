"""Requests that schemathesis generates from the server's own OpenAPI never get a 5xx or an undescribed response."""

import json
import os
import ssl
import subprocess
import sys
import urllib.request
from pathlib import Path

#: Short enough to run with the rest of the suite for every merge; longer runs find more.
SECONDS = int(os.environ.get("FUZZ_SECONDS", "90"))
SEED = os.environ.get("FUZZ_SEED", "1")
CHECKS = ["not_a_server_error", "status_code_conformance", "content_type_conformance", "response_schema_conformance"]

#: Values for valid requests, so that they refer to existing objects and get past the first checks. Half of all
#: requests are invalid on purpose, and ignore these values.
VALUES = {
    "namespace": ["default"],
    "name": ["a"],
    "dryRun": ["All"],
    "fieldManager": ["ada"],
    "pretty": ["true"],
    "fieldValidation": ["Ignore", "Warn", "Strict"],
    "fieldSelector": ["metadata.name=a"],
    "labelSelector": ["tier=edge"],
    "propagationPolicy": ["Background", "Foreground", "Orphan"],
    "resourceVersion": ["0"],
    "resourceVersionMatch": ["NotOlderThan"],
}
METADATA = {
    "type": "object",
    "required": ["name"],
    "additionalProperties": False,
    "properties": {"name": {"enum": ["a"]}, "labels": {"enum": [{"tier": "edge"}, {}]}},
}
REQUIRED = {"namespace", "name", "fieldManager"}
JSON_PATCHES = [
    [{"op": "add", "path": "/metadata/labels", "value": {"tier": "edge"}}],
    [{"op": "remove", "path": "/spec"}],
    [{"op": "test", "path": "/kind", "value": "Widget"}],
    [{"op": "replace", "path": "/metadata/name", "value": "b"}],
]
#: A watch does not end, and the others contradict parameters that are sent with them.
UNUSED = {"watch", "continue", "sendInitialEvents", "orphanDependents"}


def read(hub, token: str, path: str) -> dict:
    request = urllib.request.Request(hub.url + path, headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=hub.ca)) as response:
        return json.load(response)


def whole_api(hub, token: str) -> dict:
    """Merges the documents of all group versions into one, with only the requests that are worth making."""
    paths, schemas = {}, {}
    for version in read(hub, token, "/openapi/v3")["paths"].values():
        document = read(hub, token, version["serverRelativeURL"])
        paths |= document["paths"]
        schemas |= document["components"]["schemas"]
    for path in paths.values():
        for holder in [path, *path.values()]:
            if isinstance(holder, dict):
                narrow(holder, schemas)
        if "patch" in path:
            describe_patches(path)
    information = {"title": "Corbel", "version": "v1"}
    return {"openapi": "3.0.0", "info": information, "paths": paths, "components": {"schemas": schemas}}


def narrow(holder: dict, schemas: dict):
    """Narrows the parameters and the body of an operation, and leaves its responses as they are described."""
    parameters = [parameter for parameter in holder.get("parameters", []) if parameter["name"] not in UNUSED]
    for parameter in parameters:
        if values := VALUES.get(parameter["name"]):
            parameter |= {"schema": {"type": "string", "enum": values}, "required": parameter["name"] in REQUIRED}
    if parameters:
        holder["parameters"] = parameters
    for content in holder.get("requestBody", {}).get("content", {}).values():
        described = schemas.get(content["schema"].get("$ref", "").rpartition("/")[2], {})
        if "metadata" in described.get("properties", {}):
            required = {*described.get("required", []), "apiVersion", "kind", "metadata"}
            properties = described["properties"] | {"metadata": METADATA}
            content["schema"] = described | {"properties": properties, "required": sorted(required)}


def describe_patches(path: dict):
    """Describes patches like the objects that they change, since Kubernetes describes them only as objects."""
    whole = path["put"]["requestBody"]["content"]["application/json"]["schema"] if "put" in path else {"type": "object"}
    for kind, content in path["patch"]["requestBody"]["content"].items():
        content["schema"] = {"enum": JSON_PATCHES} if kind == "application/json-patch+json" else whole


def test_responses_match_the_schema(own_hub, tmp_path):
    token = own_hub.token()
    document = whole_api(own_hub, token)
    assert len(document["paths"]) > 100
    (tmp_path / "openapi.json").write_text(json.dumps(document))
    # Without its own configuration file, schemathesis uses one from any parent directory.
    (tmp_path / "schemathesis.toml").touch()
    result = subprocess.run(
        [
            Path(sys.executable).with_name("schemathesis"),
            "run",
            "openapi.json",
            "--url",
            own_hub.url,
            "--header",
            f"Authorization: Bearer {token}",
            "--tls-verify",
            own_hub.ca,
            "--phases",
            "fuzzing",
            "--max-examples",
            "2",
            "--checks",
            ",".join(CHECKS),
            "--seed",
            SEED,
            "--max-time",
            str(SECONDS),
            "--request-timeout",
            "30",
            "--no-shrink",
            "--generation-database",
            "none",
            "--no-color",
        ],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=SECONDS + 120,
    )
    (tmp_path / "schemathesis.log").write_text(result.stdout)
    assert result.returncode == 0, f"{result.stdout[:6000]}\n…\n{result.stdout[-3000:]}{result.stderr[-2000:]}"
