"""The known differences between the hub and kube-apiserver. `docs/development/conformance.md` explains each."""

import re
from collections.abc import Callable
from dataclasses import dataclass

from .transcript import ABSENT, Difference


@dataclass(frozen=True)
class Rule:
    #: A regular expression for `case/Kind: step`. It may match anywhere.
    step: str
    #: A regular expression for the end of the field's path.
    field: str
    condition: Callable[[Difference], bool] = lambda _: True

    def matches(self, found: Difference) -> bool:
        is_step = re.search(self.step, f"{found.case}: {found.step}")
        return bool(is_step and re.search(rf"(^|\.)({self.field})$", found.field) and self.condition(found))


def code(step: str, hub: int, kubernetes: int) -> Rule:
    return Rule(step, "code", lambda found: (found.hub, found.kubernetes) == (hub, kubernetes))


def only_at_hub(found: Difference) -> bool:
    return found.kubernetes == ABSENT


def only_in_kubernetes(found: Difference) -> bool:
    return found.hub == ABSENT


def has_one_more_at_hub(found: Difference) -> bool:
    return len(found.hub) == len(found.kubernetes) + 1


def is_omitted_empty_value(found: Difference) -> bool:
    return found.hub == ABSENT and found.kubernetes in [None, "", {}]


def is_about_input(found: Difference) -> bool:
    return found.code in [400, 405, 406, 415, 422]


def has_same_causes(found: Difference) -> bool:
    """Kubernetes repeats some causes, and adds one without a field if it has skipped validation rules."""

    def causes(listed: list[dict]) -> set:
        return {(cause["field"].partition("[")[0], cause["reason"]) for cause in listed if cause["field"] != "<nil>"}

    return causes(found.hub) == causes(found.kubernetes)


KNOWN: dict[str, list[Rule]] = {
    "error messages": [
        Rule("", r"body\.message|causes\.\d+\.message", is_about_input),
        Rule("(update|delete)/.*: other UID", r"body\.message"),
        Rule("RegistrationToken: unknown subresource", r"body\.message"),
        Rule("discovery: unknown group", "body"),
    ],
    "error details": [
        Rule("", "causes", has_same_causes),
        Rule("validation/", r"causes\.0\.field", lambda found: re.sub(r"\[.*?]", "", found.hub) == found.kubernetes),
        Rule("validation/.*: owner|signing_requests: deny too", r"causes\.0\.reason"),
        Rule("delete/.*: other UID|scale_subresource: negative", r"details\.(group|kind)"),
        Rule("field unknown=1|with managedFields|field, Strict", "details", only_at_hub),
        Rule("schema: create format|scale_subresource: negative", "causes"),
        Rule("unknown subresource|status_subresource: delete", "details", only_in_kubernetes),
    ],
    "status codes of errors": [
        code("apply/.*: unknown field", 400, 500),
        code("create/.*: with resourceVersion", 400, 500),
        code("field_validation/.*: patch|validation/RegistrationToken: other kind", 400, 422),
        code("validation/.*: wrong type|create not-base64", 422, 400),
        code("patch/.*: merge UID", 409, 422),
        code("RegistrationToken: unknown method", 405, 400),
    ],
    "null": [code("schema: create null", 422, 201)],
    "update without a resourceVersion": [code("update/(Lease|RegistrationToken): unconditional", 200, 422)],
    "update of a missing object": [code("update/(Lease|Role): missing", 404, 201)],
    "numeric label selectors": [code("label rank>1", 400, 200)],
    "empty fields": [
        Rule("", r"\w+", is_omitted_empty_value),
        Rule("namespaces: delete$", "deletionGracePeriodSeconds", only_at_hub),
    ],
    "types of list items": [Rule("", r"items\.\d+\.(apiVersion|kind)", only_at_hub)],
    "order of merged lists": [Rule("strategic merge list", r"finalizers\.\d")],
    "managedFields": [
        Rule("/Lease:", r"fieldsV1\.f:spec(\.\.)?", only_at_hub),
        Rule("update/Lease:", "managedFields", has_one_more_at_hub),
        Rule("namespaces:", r"fieldsV1\.f:(spec|status)", only_at_hub),
        Rule("signing_requests:", "managedFields"),
        Rule("events: (create in events.k8s.io|delete collection)", r"managedFields\.0\.(apiVersion|fieldsV1\..*)"),
        Rule("status_subresource: labels", r"fieldsV1\.f:metadata", only_in_kubernetes),
        Rule("scale_subresource: result", r"managedFields\.\d\.time", only_at_hub),
    ],
    "table columns": [
        Rule("table", r"columnDefinitions\.\d+\.(description|type)"),
        Rule("table", r"cells\.\d+", lambda found: not found.hub and not found.kubernetes),
        Rule("RegistrationToken: table", "columnDefinitions|cells", has_one_more_at_hub),
    ],
    "warnings": [Rule("^role_bindings:", "warning", lambda found: "the hub has no" in found.hub)],
    "discovery": [
        Rule("^discovery:", "storageVersionHash", only_in_kubernetes),
        Rule("^discovery: v1", "apiVersion", only_at_hub),
        Rule("^discovery: version", "fields", lambda found: set(found.hub) < set(found.kubernetes)),
        Rule("^aggregated_discovery:", r"responseKind\.(group|version)", lambda found: found.kubernetes == ""),
    ],
}
