"""The requests that `test_comparison` sends to both servers. Each case has a namespace of its own."""

import base64
import functools
import json
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

from .objects import binding, machine_deployment
from .transcript import Transcript

MERGE = {"content_type": "application/merge-patch+json"}
JSON_PATCH = {"content_type": "application/json-patch+json"}
STRATEGIC = {"content_type": "application/strategic-merge-patch+json"}
APPLY = {"content_type": "application/apply-patch+yaml"}
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
RBAC = "rbac.authorization.k8s.io/v1"
OTHER_UID = "00000000-0000-4000-8000-000000000000"


@dataclass(frozen=True)
class Kind:
    api_version: str
    name: str
    plural: str
    #: The fields of a valid object, other values for them, and values of the wrong type.
    content: dict
    changed: dict
    mistyped: dict

    def path(self, api: Transcript, *parts: str) -> str:
        return "/".join([group_path(self.api_version), "namespaces", api.namespace, self.plural, *parts])

    def object(self, name: str, content: dict | None = None, **metadata) -> dict:
        head = {"apiVersion": self.api_version, "kind": self.name, "metadata": {"name": name} | metadata}
        return head | (self.content if content is None else content)

    def create(self, api: Transcript, name: str, content: dict | None = None, **metadata) -> dict:
        return api.send(f"create {name}", "POST", self.path(api), self.object(name, content, **metadata))


def group_path(api_version: str) -> str:
    return "/api/v1" if api_version == "v1" else f"/apis/{api_version}"


def _rules(*verbs: str) -> dict:
    return {"rules": [{"apiGroups": [""], "resources": ["secrets"], "verbs": list(verbs)}]}


def _token(**spec) -> dict:
    return {"spec": {"expires": "2099-01-01T00:00:00Z"} | spec}


CONFIG_MAP = Kind("v1", "ConfigMap", "configmaps", {"data": {"a": "1"}}, {"data": {"a": "2"}}, {"data": {"a": 1}})
SECRET = Kind("v1", "Secret", "secrets", {"data": {"a": "MQ=="}}, {"data": {"a": "Mg=="}}, {"data": {"a": 1}})
LEASE = Kind(
    "coordination.k8s.io/v1",
    "Lease",
    "leases",
    {"spec": {"holderIdentity": "a"}},
    {"spec": {"holderIdentity": "b"}},
    {"spec": {"holderIdentity": 1}},
)
ROLE = Kind(RBAC, "Role", "roles", _rules("get"), _rules("list"), {"rules": 1})
TOKEN = Kind(
    "corbel.dev/v1alpha1",
    "RegistrationToken",
    "registrationtokens",
    _token(maxUses=1),
    _token(maxUses=2),
    _token(maxUses="many"),
)
KINDS = [CONFIG_MAP, SECRET, LEASE, ROLE, TOKEN]

CASES: dict[str, Callable[[Transcript], None]] = {}


def case(function):
    CASES[function.__name__] = function


def for_each_kind(function):
    for kind in KINDS:
        CASES[f"{function.__name__}/{kind.name}"] = functools.partial(function, kind=kind)


def with_metadata(found: dict, **metadata) -> dict:
    return found | {"metadata": found["metadata"] | metadata}


@for_each_kind
def create(api: Transcript, kind: Kind):
    path = kind.path(api)
    kind.create(api, "a", labels={"app": "x"}, annotations={"note": "y"})
    api.send("get", "GET", kind.path(api, "a"))
    api.send("get missing", "GET", kind.path(api, "missing"))
    api.send("duplicate", "POST", path, kind.object("a"))
    api.send("generateName", "POST", path, kind.object("", generateName="generated-"))
    api.send("without type", "POST", path, {"metadata": {"name": "untyped"}} | kind.content)
    api.send("with resourceVersion", "POST", path, kind.object("b", resourceVersion="1"))
    api.send("with server fields", "POST", path, kind.object("c", creationTimestamp="2001-01-01T00:00:00Z"))
    api.send("other namespace", "POST", path, kind.object("d", namespace="default"))
    api.send("missing namespace", "POST", path.replace(api.namespace, "missing"), kind.object("e"))
    yaml = "\n".join(f"{key}: {json.dumps(value)}" for key, value in kind.object("f").items())
    api.send("YAML", "POST", path, yaml, content_type="application/yaml")


@for_each_kind
def update(api: Transcript, kind: Kind):
    path = kind.path(api, "a")
    created = kind.create(api, "a")
    api.send("unchanged", "PUT", path, created)
    updated = api.send("changed", "PUT", path, created | kind.changed, fieldManager="other")
    api.send("stale", "PUT", path, created)
    api.send("other UID", "PUT", path, with_metadata(updated, uid=OTHER_UID))
    api.send("other name", "PUT", path, with_metadata(updated, name="b"))
    api.send("labels", "PUT", path, with_metadata(updated, labels={"app": "x"}))
    api.send("unconditional", "PUT", path, kind.object("a"))
    api.send("missing", "PUT", kind.path(api, "missing"), kind.object("missing"))


@for_each_kind
def patch(api: Transcript, kind: Kind):
    path = kind.path(api, "a")
    created = kind.create(api, "a", labels={"one": "1", "two": "2"})
    api.send("merge", "PATCH", path, kind.changed | {"metadata": {"labels": {"one": None}}}, **MERGE)
    api.send("merge unchanged", "PATCH", path, kind.changed, **MERGE)
    stale = {"metadata": {"resourceVersion": created["metadata"]["resourceVersion"]}}
    api.send("merge stale", "PATCH", path, stale, **MERGE)
    api.send("merge UID", "PATCH", path, {"metadata": {"uid": OTHER_UID}}, **MERGE)
    api.send("merge missing", "PATCH", kind.path(api, "missing"), {}, **MERGE)
    api.send("merge with force", "PATCH", path, {}, force="true", **MERGE)
    move = {"op": "move", "from": "/metadata/labels/two", "path": "/metadata/labels/a~1b"}
    api.send("JSON", "PATCH", path, [move], **JSON_PATCH)
    api.send("JSON test", "PATCH", path, [{"op": "test", "path": "/metadata/name", "value": "b"}], **JSON_PATCH)
    api.send("JSON missing field", "PATCH", path, [{"op": "remove", "path": "/nothing"}], **JSON_PATCH)
    api.send("JSON malformed", "PATCH", path, {"op": "add"}, **JSON_PATCH)
    api.send("unknown type", "PATCH", path, {}, content_type="application/json")
    for step, metadata in {
        "add": {"finalizers": ["example.com/a"]},
        "merge list": {"finalizers": ["example.com/b"]},
        "delete from list": {"$deleteFromPrimitiveList/finalizers": ["example.com/a"]},
        "replace": {"labels": {"$patch": "replace", "three": "3"}},
    }.items():
        api.send(f"strategic {step}", "PATCH", path, {"metadata": metadata}, **STRATEGIC)


@for_each_kind
def apply(api: Transcript, kind: Kind):
    def send(step: str, manager: str, body: dict, **query):
        api.send(step, "PATCH", kind.path(api, "a"), body, fieldManager=manager, **APPLY, **query)

    send("create", "one", kind.object("a", labels={"one": "1"}))
    send("unchanged", "one", kind.object("a", labels={"one": "1"}))
    send("share", "two", kind.object("a", labels={"two": "2"}))
    send("conflict with two managers", "three", kind.object("a", kind.changed))
    send("release a field", "one", kind.object("a"))
    send("force", "two", kind.object("a", kind.changed), force="true")
    api.send("update", "PATCH", kind.path(api, "a"), kind.content, fieldManager="editor", **MERGE)
    send("conflict with an update", "two", kind.object("a", kind.changed))
    send("without manager", "", kind.object("a"))
    send("without type", "one", {"metadata": {"name": "a"}})
    send("with managedFields", "one", kind.object("a", managedFields=[{"manager": "one"}]))
    send("unknown field", "one", kind.object("a") | {"unknown": 1})
    api.send("clear managedFields", "PATCH", kind.path(api, "a"), {"metadata": {"managedFields": [{}]}}, **MERGE)
    send("conflict without managedFields", "one", kind.object("a", kind.changed))


@for_each_kind
def delete(api: Transcript, kind: Kind):
    path = kind.path(api, "a")
    created = kind.create(api, "a")
    api.send("other UID", "DELETE", path, {"preconditions": {"uid": OTHER_UID}})
    api.send("unknown policy", "DELETE", path, {"propagationPolicy": "Sideways"})
    conditions = {key: created["metadata"][key] for key in ["uid", "resourceVersion"]}
    stale = api.server.send("DELETE", path, {"preconditions": {"resourceVersion": "1"}})
    api.record("stale", {"code": stale.status_code, "reason": stale.json()["reason"]})
    api.send("delete", "DELETE", path, {"preconditions": conditions})
    api.send("missing", "DELETE", path)
    kind.create(api, "b", labels={"app": "x"})
    kind.create(api, "c")
    api.send("collection", "DELETE", kind.path(api), labelSelector="app=x")
    api.send("rest", "GET", kind.path(api))


@for_each_kind
def finalizers(api: Transcript, kind: Kind):
    path = kind.path(api, "a")
    kind.create(api, "a", finalizers=["example.com/a"])
    api.send("delete", "DELETE", path)
    api.send("delete again", "DELETE", path)
    api.send("create again", "POST", kind.path(api), kind.object("a"))
    api.send("add", "PATCH", path, {"metadata": {"finalizers": ["example.com/a", "example.com/b"]}}, **MERGE)
    api.send("undelete", "PATCH", path, {"metadata": {"deletionTimestamp": None}}, **MERGE)
    api.send("remove", "PATCH", path, {"metadata": {"finalizers": None}}, **MERGE)
    api.send("get", "GET", path)


@for_each_kind
def dry_run(api: Transcript, kind: Kind):
    path = kind.path(api, "a")
    api.send("create", "POST", kind.path(api), kind.object("b"), dryRun="All")
    api.send("apply", "PATCH", kind.path(api, "b"), kind.object("b"), dryRun="All", fieldManager="one", **APPLY)
    created = kind.create(api, "a")
    api.send("duplicate", "POST", kind.path(api), kind.object("a"), dryRun="All")
    api.send("update", "PUT", path, created | kind.changed, dryRun="All")
    api.send("patch", "PATCH", path, kind.changed, dryRun="All", **MERGE)
    api.send("delete", "DELETE", path, dryRun="All")
    api.send("unknown value", "POST", kind.path(api), kind.object("b"), dryRun="Some")
    api.send("list", "GET", kind.path(api))


@for_each_kind
def selectors(api: Transcript, kind: Kind):
    for name, labels in {"a": {"app": "x", "rank": "1"}, "b": {"app": "y", "rank": "2"}, "c": {}}.items():
        kind.create(api, name, labels=labels)
    for selector in ["app=x", "app!=x", "app in (x, y),rank=2", "app notin (x)", "!app", "rank>1", "app in x"]:
        api.send(f"label {selector}", "GET", kind.path(api), labelSelector=selector)
    for selector in ["metadata.name=a", "metadata.name!=a", "metadata.namespace=other", "unknown=1", "metadata.name"]:
        api.send(f"field {selector}", "GET", kind.path(api), fieldSelector=selector)
    everywhere = f"{group_path(kind.api_version)}/{kind.plural}"
    api.send("all namespaces", "GET", everywhere, fieldSelector=f"metadata.namespace={api.namespace}")


@for_each_kind
def pagination(api: Transcript, kind: Kind):
    path = kind.path(api)
    versions = [kind.create(api, name)["metadata"]["resourceVersion"] for name in "abc"]
    token = {"continue": api.send("first page", "GET", path, limit=2)["metadata"]["continue"]}
    kind.create(api, "d")
    api.send("last page", "GET", path, limit=2, **token)
    api.send("with selector", "GET", path, limit=1, labelSelector="!app")
    api.send("malformed token", "GET", path, **{"continue": "nonsense"})
    api.send("token and version", "GET", path, resourceVersion=versions[0], **token)
    api.send("exact version", "GET", path, resourceVersion=versions[1], resourceVersionMatch="Exact")
    api.send("match without version", "GET", path, resourceVersionMatch="Exact")
    api.send("malformed limit", "GET", path, limit="many")


@for_each_kind
def watch(api: Transcript, kind: Kind):
    path = kind.path(api)
    start = kind.create(api, "a")["metadata"]["resourceVersion"]
    kind.create(api, "b", labels={"app": "x"})
    api.send("relabel", "PATCH", kind.path(api, "b"), {"metadata": {"labels": {"app": "y"}}}, **MERGE)
    api.send("delete", "DELETE", kind.path(api, "b"))
    events = api.watch("from a version", path, 3, resourceVersion=start)
    api.watch("resume", path, 2, resourceVersion=events[0]["object"]["metadata"]["resourceVersion"])
    api.watch("leaves the selector", path, 2, resourceVersion=start, labelSelector="app=x")
    api.watch("enters the selector", path, 2, resourceVersion=start, labelSelector="app=y")
    api.watch("without a version", path, 1)
    initial = {"sendInitialEvents": "true", "allowWatchBookmarks": "true"}
    api.watch("initial events and bookmark", path, 2, resourceVersionMatch="NotOlderThan", **initial)
    api.send("initial events without match", "GET", path, watch="true", **initial)


@for_each_kind
def representations(api: Transcript, kind: Kind):
    metadata = "application/json;as=PartialObjectMetadata{};v=v1;g=meta.k8s.io"
    kind.create(api, "a")
    api.send("table", "GET", kind.path(api), accept=TABLE)
    api.send("table of one", "GET", kind.path(api, "a"), accept=TABLE, includeObject="Object")
    api.send("table without objects", "GET", kind.path(api), accept=TABLE, includeObject="None")
    api.send("metadata", "GET", kind.path(api, "a"), accept=metadata.format(""))
    api.send("metadata list", "GET", kind.path(api), accept=metadata.format("List"))
    api.send("unknown Accept", "GET", kind.path(api), accept="text/csv")
    api.send("unknown Content-Type", "POST", kind.path(api), "a", content_type="text/csv")
    api.send("unknown subresource", "GET", kind.path(api, "a", "unknown"))
    api.send("unknown method", "PUT", kind.path(api), kind.object("a"))


@for_each_kind
def validation(api: Transcript, kind: Kind):
    for step, body in {
        "no name": kind.object(""),
        "name": kind.object("a%b"),
        "label key": kind.object("a", labels={"a b": "c"}),
        "label value": kind.object("a", labels={"a": "b" * 64}),
        "annotation key": kind.object("a", annotations={"a b": "c"}),
        "finalizer": kind.object("a", finalizers=["a b"]),
        "owner": kind.object("a", ownerReferences=[{"apiVersion": "v1", "kind": "Secret", "name": "a"}]),
        "wrong type": kind.object("a", kind.mistyped),
        "other kind": kind.object("a") | {"kind": "Other"},
        "other version": kind.object("a") | {"apiVersion": "example.com/v1"},
        "malformed": "{",
    }.items():
        api.send(step, "POST", kind.path(api), body)


@for_each_kind
def field_validation(api: Transcript, kind: Kind):
    for level in ["Strict", "Warn", "Ignore", "Unknown"]:
        unknown = kind.object(level.lower()) | {"unknown": 1}
        api.send(f"unknown field, {level}", "POST", kind.path(api), unknown, fieldValidation=level)
        twice = json.dumps(kind.object(f"{level.lower()}-2")).replace("{", f'{{"kind": "{kind.name}", ', 1)
        api.send(f"duplicate field, {level}", "POST", kind.path(api), twice, fieldValidation=level)
    api.send("default", "POST", kind.path(api), kind.object("a", unknown=1))
    api.send("patch", "PATCH", kind.path(api, "a"), {"unknown": 1}, fieldValidation="Strict", **MERGE)


@case
def config_maps_and_secrets(api: Transcript):
    for kind in [CONFIG_MAP, SECRET]:
        name = kind.plural
        api.send(f"{name}: empty key", "POST", kind.path(api), kind.object("a", {"data": {"": "MQ=="}}))
        kind.create(api, name, kind.content | {"immutable": True})
        api.send(f"{name}: immutable", "PATCH", kind.path(api, name), kind.changed, **MERGE)
        api.send(f"{name}: mutable again", "PATCH", kind.path(api, name), {"immutable": False}, **MERGE)
    CONFIG_MAP.create(api, "key-twice", {"data": {"a": "1"}, "binaryData": {"a": "MQ=="}})
    SECRET.create(api, "string-data", {"stringData": {"a": "1"}})
    SECRET.create(api, "not-base64", {"data": {"a": "?"}})
    SECRET.create(api, "tls", {"type": "kubernetes.io/tls"})
    api.send("change type", "PATCH", SECRET.path(api, "string-data"), {"type": "other"}, **MERGE)
    api.send("select by type", "GET", SECRET.path(api), fieldSelector="type=Opaque")


@case
def schema(api: Transcript):
    TOKEN.create(api, "required", {"spec": {}})
    TOKEN.create(api, "minimum", _token(maxUses=0))
    TOKEN.create(api, "pattern", _token(secretDigest="x"))
    TOKEN.create(api, "format", _token(expires="soon"))
    TOKEN.create(api, "null", _token(approves=None, maxUses=None))
    TOKEN.create(api, "a", _token(secretDigest="a" * 64))
    api.send("immutable", "PATCH", TOKEN.path(api, "a"), _token(secretDigest="b" * 64), **MERGE)


@case
def status_subresource(api: Transcript):
    path, status = TOKEN.path(api, "a"), TOKEN.path(api, "a", "status")
    created = TOKEN.create(api, "a", TOKEN.content | {"status": {"uses": 1}})
    updated = api.send("update", "PUT", status, created | TOKEN.changed | {"status": {"uses": 2}})
    api.send("stale", "PUT", status, created | {"status": {"uses": 3}})
    api.send("update the object", "PUT", path, updated | TOKEN.changed | {"status": {"uses": 4}})
    api.send("patch", "PATCH", status, {"status": {"uses": 5}}, **MERGE)
    applied = TOKEN.object("a", {"status": {"uses": 6}})
    api.send("conflict", "PATCH", status, applied, fieldManager="one", **APPLY)
    api.send("force", "PATCH", status, applied, fieldManager="one", force="true", **APPLY)
    api.send("invalid", "PATCH", status, {"status": {"uses": "many"}}, **MERGE)
    api.send("get", "GET", status)
    api.send("delete", "DELETE", status)
    api.send("labels", "PATCH", status, {"status": {"uses": 7}, "metadata": {"labels": {"a": "b"}}}, **MERGE)


@case
def scale_subresource(api: Transcript):
    path = f"/apis/cluster.x-k8s.io/v1beta2/namespaces/{api.namespace}/machinedeployments"
    api.send("create", "POST", path, machine_deployment("a", 1))
    scale = api.send("get", "GET", f"{path}/a/scale")
    api.send("update", "PUT", f"{path}/a/scale", scale | {"spec": {"replicas": 2}})
    api.send("stale", "PUT", f"{path}/a/scale", scale | {"spec": {"replicas": 3}})
    api.send("patch", "PATCH", f"{path}/a/scale", {"spec": {"replicas": 4}}, fieldManager="scaler", **MERGE)
    api.send("negative", "PATCH", f"{path}/a/scale", {"spec": {"replicas": -1}}, **MERGE)
    api.send("result", "GET", f"{path}/a")


@case
def namespaces(api: Transcript):
    path = f"/api/v1/namespaces/{api.namespace}"
    api.send("get", "GET", path)
    api.send("patch", "PATCH", path, {"metadata": {"labels": {"a": "b"}}}, **STRATEGIC)
    api.send("table", "GET", path, accept=TABLE)
    api.send("invalid name", "POST", "/api/v1/namespaces", {"metadata": {"name": "a.b"}})
    api.send("delete default", "DELETE", "/api/v1/namespaces/default")
    CONFIG_MAP.create(api, "a", finalizers=["example.com/a"])
    api.send("delete", "DELETE", path)
    api.server.wait_for(CONFIG_MAP.path(api, "a"), lambda found: "deletionTimestamp" in found.json()["metadata"])
    CONFIG_MAP.create(api, "b")
    api.send("release", "PATCH", CONFIG_MAP.path(api, "a"), {"metadata": {"finalizers": None}}, **MERGE)
    api.server.wait_for(path, lambda found: found.status_code == 404)


@case
def garbage_collection(api: Transcript):
    for policy in ["Background", "Foreground", "Orphan"]:
        name = policy.lower()
        uid = CONFIG_MAP.create(api, name)["metadata"]["uid"]
        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid, "blockOwnerDeletion": True}
        dependent = CONFIG_MAP.path(api, f"{name}-dependent")
        CONFIG_MAP.create(api, f"{name}-dependent", ownerReferences=[owner])
        api.send(f"delete {name}", "DELETE", CONFIG_MAP.path(api, name), {"propagationPolicy": policy})
        api.server.wait_for(CONFIG_MAP.path(api, name), lambda found: found.status_code == 404)
        api.server.wait_for(dependent, lambda found: "ownerReferences" not in found.json()["metadata"])
        api.send(f"dependent of {name}", "GET", dependent)


@case
def events(api: Transcript):
    core, newer = (f"{group_path(group)}/namespaces/{api.namespace}/events" for group in ["v1", "events.k8s.io/v1"])
    subject = {"kind": "ConfigMap", "name": "a", "namespace": api.namespace}
    event = {"metadata": {"name": "a"}, "involvedObject": subject, "reason": "Test", "message": "m", "type": "Normal"}
    api.send("create", "POST", core, event | {"count": 1})
    api.send("patch", "PATCH", f"{core}/a", {"count": 2}, **STRATEGIC)
    api.send("select", "GET", core, fieldSelector="involvedObject.name=a,reason=Test")
    api.send("table", "GET", core, accept=TABLE)
    api.send("get from events.k8s.io", "GET", f"{newer}/a")
    api.send(
        "create in events.k8s.io",
        "POST",
        newer,
        {
            "metadata": {"name": "b"},
            "regarding": subject,
            "reason": "Test",
            "note": "n",
            "type": "Normal",
            "action": "Test",
            "eventTime": "2001-01-01T00:00:00.000000Z",
            "reportingController": "example.com/test",
            "reportingInstance": "one",
        },
    )
    api.send("delete collection", "DELETE", core)


@case
def role_bindings(api: Transcript):
    path = f"{group_path(RBAC)}/namespaces/{api.namespace}/rolebindings"
    api.send("role without verbs", "POST", ROLE.path(api), ROLE.object("a", _rules()))
    api.send("create", "POST", path, binding("a", "reader", "vera"))
    api.send("defaults", "POST", path, binding("b", "reader", "vera") | {"subjects": [{"kind": "Group", "name": "g"}]})
    api.send("change roleRef", "PATCH", f"{path}/a", {"roleRef": {"name": "other"}}, **MERGE)
    api.send("table", "GET", path, accept=TABLE)


@functools.cache
def _signing_request() -> str:
    command = ["openssl", "req", "-new", "-newkey", "rsa:2048", "-noenc", "-keyout", "/dev/null", "-subj", "/CN=vera"]
    return base64.b64encode(subprocess.run(command, check=True, capture_output=True).stdout).decode()


@case
def signing_requests(api: Transcript):
    path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    spec = {"request": _signing_request(), "signerName": "example.com/signer", "usages": ["client auth"]}
    api.send("malformed", "POST", path, {"metadata": {"name": "a"}, "spec": spec | {"request": "MQ=="}})
    created = api.send("create", "POST", path, {"metadata": {"name": "a"}, "spec": spec})
    approved = {"type": "Approved", "status": "True", "reason": "Test"}
    api.send("approve through status", "PUT", f"{path}/a/status", created | {"status": {"conditions": [approved]}})
    api.send("approve", "PUT", f"{path}/a/approval", created | {"status": {"conditions": [approved]}})
    both = {"status": {"conditions": [approved, approved | {"type": "Denied"}]}}
    api.send("deny too", "PATCH", f"{path}/a/approval", both, **MERGE)
    api.send("change spec", "PATCH", f"{path}/a", {"spec": {"usages": ["server auth"]}}, **MERGE)
    api.send("table", "GET", f"{path}/a", accept=TABLE)
    api.send("delete", "DELETE", f"{path}/a")


#: The resources that both servers serve. Each serves others, too.
RESOURCES = {
    "v1": ["configmaps", "events", "namespaces", "secrets"],
    "events.k8s.io/v1": ["events"],
    "coordination.k8s.io/v1": ["leases"],
    "certificates.k8s.io/v1": ["certificatesigningrequests"],
    RBAC: ["clusterrolebindings", "clusterroles", "rolebindings", "roles"],
    "authentication.k8s.io/v1": ["selfsubjectreviews"],
    "authorization.k8s.io/v1": ["selfsubjectaccessreviews", "selfsubjectrulesreviews", "subjectaccessreviews"],
    "corbel.dev/v1alpha1": ["registrationtokens"],
    "cluster.x-k8s.io/v1beta2": ["machinedeployments"],
}


def _by_name(resources: list[dict], key: str, plurals: list[str]) -> dict:
    """Neither the order of resources nor that of their verbs has a meaning."""
    return {
        resource[key]: resource | {"verbs": sorted(resource["verbs"])}
        for resource in resources
        if resource[key].partition("/")[0] in plurals
    }


@case
def discovery(api: Transcript):
    for api_version, plurals in RESOURCES.items():
        listed = api.server.send("GET", group_path(api_version)).json()
        api.record(api_version, listed | {"resources": _by_name(listed["resources"], "name", plurals)})
        if api_version != "v1":
            api.send(f"group of {api_version}", "GET", group_path(api_version).rpartition("/")[0])
    api.send("unknown group", "GET", "/apis/example.com/v1")
    api.send("unknown resource", "GET", "/api/v1/unknown")
    api.record("version", {"fields": sorted(api.server.send("GET", "/version").json())})


@case
def aggregated_discovery(api: Transcript):
    accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
    lists = [api.server.send("GET", path, accept=accept).json() for path in ["/api", "/apis"]]
    versions = {
        f"{group['metadata'].get('name', '')}/{version['version']}".lstrip("/"): version
        for groups in lists
        for group in groups["items"]
        for version in group["versions"]
    }
    for api_version, plurals in RESOURCES.items():
        found = versions[api_version]
        api.record(api_version, found | {"resources": _by_name(found["resources"], "resource", plurals)})
