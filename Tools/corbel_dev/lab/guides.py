"""Runs the commands of the guides in docs/how-to, so that a guide cannot go out of date unnoticed."""

import re
import textwrap
from collections.abc import Callable
from pathlib import Path

from .shell import PROJECT

BLOCK = re.compile(r'^( *)```(\w+)(?: title="(.*)")?\n(.*?)^\1```', re.DOTALL | re.MULTILINE)


def blocks(guide: str, section: str = "Steps") -> list[tuple[str, str, str]]:
    """Returns the language, the file name and the text of each block in a section of a guide."""
    text = (PROJECT / f"docs/how-to/{guide}.md").read_text().partition(f"\n## {section}\n")[2].partition("\n## ")[0]
    return [(language, title, textwrap.dedent(body)) for _, language, title, body in BLOCK.findall(text)]


def follow(guide: str, directory: Path, run: Callable[[list[str]], str], section: str = "Steps") -> str:
    """Writes the guide's files into `directory`, runs its commands there in one shell, and returns their output.

    A line of expected output that reports on an object, such as `pack.corbel.dev/web created`, must have been printed.
    `run` runs a command in `directory`, and returns all that it prints."""
    steps = blocks(guide, section)
    script = [
        f"cat > {title} << 'END OF FILE'\n{text}END OF FILE\n" if title else text
        for language, title, text in steps
        if title or language == "shell"
    ]
    assert script, f"{guide} has no steps"
    # The guides show the last release, and the starter has the version of the program.
    version = run(["corbel", "version", "--client"]).split()[-1]
    (directory / "steps.sh").write_text(re.sub(r"(?<=name: starter, version: )[^}]+", version, "".join(script)))
    output = run(["bash", "-euo", "pipefail", "steps.sh"])
    expected = "".join(text for language, title, text in steps if language == "text" and not title)
    for line in re.findall(r"^[\w.]+/\S+ [a-z ]+$", expected, re.MULTILINE):
        assert line in output.splitlines(), f"{guide} shows `{line}`, but the output is:\n{output}"
    return output
