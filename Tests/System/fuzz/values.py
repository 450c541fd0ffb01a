"""Values for a field, by its OpenAPI schema. Valid ones at the bounds find most, since they reach the controllers."""

import re
from random import Random

MARKUP = "<i id=unescaped>"
NUMBERS = [0, -1, 1, 2, 65536, 2**31 - 1, 2**31, -(2**31), 2**53, 2**63 - 1, -(2**63), 2**64, 1e308, 0.5]
TEXTS = [
    "",
    " ",
    "a",
    "-",
    ".",
    "..",
    "/",
    "../../a",
    "%",
    "\0",
    "\r\n",
    "a--b",
    "a:",
    ":1",
    "@",
    "*",
    f'">{MARKUP}',
    "İß💥",
    "a" + "\u0301\u0316" * 60,
    "a" + "\u0301\u0316" * 20_000,
    "{{ .a }}",
    "{{",
    "a: &a [*a]",
    "[" * 300,
    "100%",
    "0%",
    "0s",
    "1ms",
    "99999h9999999m999999999s",
    "999999999h",
    "0000-01-01T00:00:00Z",
    "9999-12-31T23:59:59Z",
    "0.0.0",
    "9223372036854775807.9223372036854775807.9223372036854775807",
    "v1.9223372036854775807.0",
    "0.0.0.0",
    "::",
    "0.0.0.0/0",
    "255.255.255.255/32",
    "::/0",
    "fd00::/128",
    "a:99999",
    "[::1]:0",
    "https://a:99999",
    "https://[",
    "https://localhost",
    "oci://a/",
    "http://a:1",
    "sha256:" + "f" * 64,
    "a@sha256:",
    "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n",
    *map(str, NUMBERS),
]
_PLAIN = [
    "fuzz",
    "1.0.0",
    "1h",
    "https://fuzz.example/a",
    "a" * 64,
    "sha256:" + "a" * 64,
    "10.9.0.0/24",
    "10.9.0.1",
    "02:00",
    "a@fuzz.example",
    "fuzz.example:1",
    "a/v1",
    "A",
]


def ordinary(schema: dict):
    """Returns a value that is probably valid."""
    if "default" in schema or "enum" in schema:
        return schema["default"] if "default" in schema else schema["enum"][0]
    match schema.get("type"):
        case "object":
            return {key: ordinary(schema["properties"][key]) for key in schema.get("required", [])}
        case "array":
            return [ordinary(schema["items"])]
        case "integer" | "number":
            return max(1, schema.get("minimum", 1))
        case "boolean":
            return True
    if schema.get("format") == "date-time":
        return "2026-01-01T00:00:00Z"
    return next((text for text in _PLAIN if re.search(schema.get("pattern", ""), text)), "fuzz")


def hostile(schema: dict, random: Random):
    match schema.get("type") if random.random() < 0.93 else None:
        case "integer" | "number":
            bounds = [schema.get("minimum", -(2**63)), schema.get("maximum", 2**63 - 1)]
            return random.choice(random.choice([bounds, bounds, NUMBERS]))
        case "string":
            pattern = r"^\d{4}-" if schema.get("format") == "date-time" else schema.get("pattern", "")
            texts = [*TEXTS, random.choice("a9") * min(schema.get("maxLength", 300), 70_000)]
            valid = schema.get("enum") or [text for text in texts if re.search(pattern, text)] or texts
            return random.choice(random.choice([valid, valid, texts]))
        case "boolean":
            return random.random() < 0.5
        case "array":
            return [ordinary(schema["items"])] * random.choice([0, 1, 2, min(schema.get("maxItems", 300), 300)])
        case "object":
            return random.choice([{}, None, ordinary(schema), {random.choice(TEXTS): random.choice(TEXTS)}])
    return random.choice([None, True, [], {}, [[None]], random.choice(NUMBERS), random.choice(TEXTS)])


def fields(schema: dict, path: tuple = ()):
    """Yields the path of every field. 0 stands for an element of a list, and "*" for a value of a map."""
    for key, member in _members(schema).items():
        yield (*path, key)
        yield from fields(member, (*path, key))


def _members(schema: dict) -> dict:
    others = {0: schema.get("items"), "*": schema.get("additionalProperties")}
    return schema.get("properties", {}) | {key: member for key, member in others.items() if isinstance(member, dict)}


def mutated(value, schema: dict, path: tuple, random: Random) -> tuple:
    """Returns a copy of `value` with a hostile value at a path, and that hostile value."""
    if not path:
        return (leaf := hostile(schema, random)), leaf
    key, value = path[0], value or ordinary(schema)
    member = _members(schema)[key]
    if key == 0:
        first, leaf = mutated(value[0] if value else None, member, path[1:], random)
        return [first, *value[1:]], leaf
    key = random.choice([*value, "fuzz"]) if key == "*" else key
    changed, leaf = mutated(value.get(key), member, path[1:], random)
    return value | {key: changed}, leaf
