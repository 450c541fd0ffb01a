"""Loads other projects' cloud-configs with `corbel image user-data`. `make cloud-configs` runs it.

Each is loaded as it is written. It may be refused, but not for a key that Corbel does not know. Copies count once."""

import json
import os
import re
import subprocess
import tempfile
import textwrap
from collections.abc import Iterator
from pathlib import Path

import pytest

from ..support.hub import program

FENCED_BLOCK = re.compile(r"^[ \t]*```[^\n]*\n(.*?)^[ \t]*```", re.DOTALL | re.MULTILINE)
CLOUD_CONFIG = re.compile(r"\A\s*#cloud-config|^stylus:|\Ainstall:", re.MULTILINE)
HERE_DOCUMENT = re.compile(r"<<-? *['\"]?(\w+)[^\n]*\n(.*?)^\1$", re.DOTALL | re.MULTILINE)
# Up to the next line that starts with neither a space nor a comment.
STAGES = re.compile(r"^stages:.*\n(?:(?:[ #].*)?\n)*", re.MULTILINE)


def texts(checkout: Path, suffixes: set[str]) -> Iterator[tuple[str, str]]:
    """Yields the place and the text of each file with one of the suffixes; for Markdown, of each block of code."""
    for path in sorted(checkout.rglob("*")):
        name = str(path.relative_to(checkout))
        if path.suffix not in suffixes or not path.is_file() or re.search(r"versioned_docs|node_modules", name):
            continue
        text = path.read_text(errors="replace")
        if path.suffix not in (".md", ".mdx"):
            yield name, text
            continue
        for block in FENCED_BLOCK.finditer(text):
            line = text.count("\n", 0, block.start()) + 1
            code = textwrap.dedent(block[1])
            for part in [match[2] for match in HERE_DOCUMENT.finditer(code)] or [code]:
                yield f"{name}:{line}", part


def cloud_configs(checkout: Path, suffixes: set[str]) -> dict[str, str]:
    """Returns the place of each document, by its text. Of other YAML, such as a pack's values, `stages` counts."""
    return {
        document: place
        for place, text in texts(checkout, suffixes)
        for document in ([text] if CLOUD_CONFIG.search(text) else STAGES.findall(text))
    }


def samples(source: str, kind: str) -> Iterator[object]:
    """Yields a value of a Go type for each of its fields, at any depth."""
    if kind.startswith("[]"):
        yield from ([value] for value in samples(source, kind[2:]))
    elif kind.startswith("map[IfCheckType]"):
        yield from ({key: ["/etc/a"]} for key in re.findall(r'IfCheckType = "(\w+)"', source))
    elif kind.startswith("map["):
        # This is a valid key in each of yip's maps.
        yield from ({"locale": value} for value in samples(source, kind.partition("]")[2]))
    elif struct := re.search(rf"^type {kind} struct {{(.*?)^}}", source, re.DOTALL | re.MULTILINE):
        for names, field, tag in re.findall(r'\n\t(\w+(?:, \w+)*) +\*?(\S+)(?: +`yaml:"(\w+))?', struct[1]):
            for key in [tag] if tag else names.lower().split(", "):
                yield from ({key: value} for value in samples(source, field))
    else:
        yield {"string": "a", "bool": True}.get(kind, 1)


def checkout_in(variable: str) -> Path:
    return Path(os.environ.get(variable) or pytest.skip(f"needs {variable}=DIR"))


def load(text: str) -> tuple[bool, str]:
    """Returns whether a document loads, and the messages about it."""
    with tempfile.TemporaryDirectory() as directory:
        command = [program(), "image", "user-data", "-", "--out", f"{directory}/cidata.iso"]
        result = subprocess.run(command, input=text, text=True, capture_output=True, timeout=60)
    assert result.returncode in (0, 1), result.stderr
    return result.returncode == 0, " ".join(result.stderr.split())


@pytest.mark.parametrize("source", ["CANVOS", "KAIROS_DOCS", "PALETTE_DOCS"])
def test_cloud_configs(source: str):
    suffixes = {".yaml", ".yml", ".template", ".md"} if source == "CANVOS" else {".md", ".mdx"}
    documents = cloud_configs(checkout_in(source), suffixes)
    assert documents, f"found no cloud-config: is {source} the right checkout?"
    loaded = warned = 0
    unexplained = []
    for text, place in documents.items():
        loads, messages = load(text)
        loaded += loads
        warned += loads and "warning:" in messages
        unexplained += [f"{place}: {key}" for key in re.findall(r"(\S+): \w+ value: unknown key", messages)]
        if not loads:
            print(f"{place}: {messages}", flush=True)
    print(f"{source}: {loaded} of {len(documents)} load, {warned} with warnings")
    assert not unexplained, "\n".join(unexplained)


def test_keys_of_yip():
    steps = list(samples((checkout_in("YIP") / "pkg/schema/schema.go").read_text(), "Stage"))
    assert {"commands": ["a"]} in steps, "yip's schema has another layout"
    unknown = [step for step in steps if "unknown key" in load(json.dumps({"stages": {"boot": [step]}}))[1]]
    print(f"YIP: {len(steps) - len(unknown)} of {len(steps)} keys are known")
    assert not unknown
