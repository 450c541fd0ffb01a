"""Loads other projects' cloud-configs with `corbel image user-data`. `make cloud-configs` runs it.

The inputs are the cloud-configs in a checkout of spectrocloud/CanvOS, and the `stages` of the examples in one of
kairos-io/kairos-docs. Each is loaded as it is written. Copies count once."""

import os
import re
import subprocess
import tempfile
import textwrap
from collections.abc import Iterator
from pathlib import Path

from ..support.hub import program

FENCED_BLOCK = re.compile(r"^[ \t]*```[^\n]*\n(.*?)^[ \t]*```", re.DOTALL | re.MULTILINE)
CLOUD_CONFIG = re.compile(r"\A\s*#cloud-config|^stages:", re.MULTILINE)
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
            yield f"{name}:{line}", textwrap.dedent(block[1])


def cloud_configs(checkout: Path) -> dict[str, str]:
    """Returns the place of each document, by its text."""
    found = texts(checkout, {".yaml", ".yml", ".template", ".md"})
    return {text: place for place, text in found if CLOUD_CONFIG.search(text)}


def stages(checkout: Path) -> dict[str, str]:
    """Returns the place of each `stages` that is not empty, by its text."""
    found = texts(checkout, {".md", ".mdx"})
    return {match: place for place, text in found for match in STAGES.findall(text) if "\n " in match}


def load(text: str) -> tuple[bool, str]:
    """Returns whether a document loads, and the messages about it."""
    with tempfile.TemporaryDirectory() as directory:
        command = [program(), "image", "user-data", "-", "--out", f"{directory}/cidata.iso"]
        result = subprocess.run(command, input=text, text=True, capture_output=True, timeout=60)
    return result.returncode == 0, " ".join(result.stderr.split())


def report(title: str, documents: dict[str, str]) -> str:
    """Prints the reason for each refusal, and returns the totals."""
    assert documents, f"found no {title}: is this the right checkout?"
    loaded = warned = 0
    for text, place in documents.items():
        loads, messages = load(text)
        loaded += loads
        warned += loads and "warning:" in messages
        if not loads:
            print(f"{place}: {messages}", flush=True)
    return f"{title}: {loaded} of {len(documents)} load ({loaded / len(documents):.0%}), {warned} with warnings"


def test_cloud_configs():
    totals = [
        report("cloud-configs of CanvOS", cloud_configs(Path(os.environ["CANVOS"]))),
        report("stages of kairos-docs", stages(Path(os.environ["KAIROS_DOCS"]))),
    ]
    print("", *totals, sep="\n")
