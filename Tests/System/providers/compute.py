"""Google has no simulator of Compute Engine. This server checks each request, and each of its own responses, against
Google's description of the API. What it does with a request is our reading of that description."""

import json
import re
from urllib.parse import parse_qsl, urlsplit

from google.auth import jwt
from googleapiclient.discovery_cache import get_static_doc

from corbel_dev.lab.shell import run

API = json.loads(get_static_doc("compute", "v1"))
METHODS = [method for resource in API["resources"].values() for method in resource.get("methods", {}).values()]
TYPES = {"string": str, "boolean": bool, "integer": int, "array": list, "object": dict}


def validate(value, schema: dict):
    schema = API["schemas"][schema["$ref"]] if "$ref" in schema else schema
    assert isinstance(value, TYPES[schema["type"]]) and value in schema.get("enum", [value]), value
    assert "pattern" not in schema or re.fullmatch(schema["pattern"], value), value
    if isinstance(value, list):
        for item in value:
            validate(item, schema["items"])
    if isinstance(value, dict):
        for key, item in value.items():
            validate(item, schema.get("additionalProperties") or schema["properties"][key])


def route(verb: str, path: str) -> tuple[dict, dict]:
    """Returns the method for a request, and the parameters in its path."""
    for method in METHODS:
        if method["httpMethod"] == verb:
            pattern = re.sub(r"{\+?(\w+)}", r"(?P<\1>[^/]+)", method["path"])
            if match := re.fullmatch(API["basePath"] + pattern, path):
                return method, match.groupdict()
    raise AssertionError(f"the API has no {verb} {path}")


class Compute:
    def __init__(self, certificates):
        self.instances = {}
        self.key = run("openssl", "genrsa", "2048")
        self._public_key = run("openssl", "pkey", "-pubout", input=self.key)
        self.url = certificates.serve(self._respond)

    def _respond(self, request, body: str):
        if request.path == "/token":
            return self._sign_in(dict(parse_qsl(body)))
        try:
            result = self._call(request, json.loads(body or "{}"))
        except (AssertionError, KeyError) as error:
            return 400, {"error": {"message": f"against the description: {error!r}"}}
        return (404, {"error": {"message": "not found"}}) if result is None else (200, result)

    def _sign_in(self, form: dict):
        assert form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
        try:
            claims = jwt.decode(form["assertion"], self._public_key, audience=f"{self.url}/token")
        except ValueError:
            return 400, {"error": "invalid_grant", "error_description": "Invalid JWT Signature."}
        return 200, {"access_token": claims["scope"]}

    def _call(self, request, body: dict) -> dict | None:
        url = urlsplit(request.path)
        method, parameters = route(request.command, url.path)
        parameters |= dict(parse_qsl(url.query))
        assert request.headers["Authorization"].removeprefix("Bearer ") in method["scopes"]
        validate(parameters, {"type": "object", "properties": API["parameters"] | method["parameters"]})
        if body:
            validate(body, method["request"])
        if (result := self._perform(method["id"].removeprefix("compute."), parameters, body)) is not None:
            validate(result, method["response"])
        return result

    def _perform(self, method: str, parameters: dict, body: dict) -> dict | None:
        name = parameters.get("instance")
        if name and name not in self.instances or any(value.endswith("missing") for value in parameters.values()):
            return None
        match method:
            case "machineTypes.get" | "subnetworks.get" | "images.get":
                return {}
            case "instances.get":
                return self.instances[name]
            case "instances.list":
                key, value = parameters["filter"].removeprefix("labels.").split("=")
                items = [item for item in self.instances.values() if item["labels"][key] == value]
                # A page may be empty without being the last.
                return {"items": items} if "pageToken" in parameters else {"nextPageToken": "a+b"}
            case "instances.insert":
                self.instances[body["name"]] = body | {"status": "RUNNING"}
            case "instances.start":
                self.instances[name]["status"] = "RUNNING"
            case "instances.delete":
                del self.instances[name]
            case _:
                assert method == "zoneOperations.get", method
        return {"name": "operation-1", "status": "DONE"}
