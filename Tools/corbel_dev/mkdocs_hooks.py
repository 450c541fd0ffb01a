"""Lets MkDocs build a site of pages that are written to be read in the repository. mkdocs.yml names this file."""

import logging
import os
import re
from pathlib import Path

from mkdocs.structure.files import File

PROJECT = Path(__file__).resolve().parents[2]
DOCS = PROJECT / "docs"
# The pages outside of docs/, with their places in the site.
OUTSIDE = {
    PROJECT / source: place
    for source, place in {
        "README.md": "overview.md",
        "CHANGELOG.md": "changelog.md",
        "CONTRIBUTING.md": "contributing.md",
        "SECURITY.md": "security.md",
        "examples/README.md": "examples.md",
    }.items()
}
LINK = re.compile(r"\[([^][]*)\]\((?!\w+:|#)([^)#\s]+)(#[^)\s]*)?\)")
log = logging.getLogger("mkdocs.hooks")


def on_config(config):
    """Makes each heading of docs/README.md a section of the navigation, with the pages that the text below links to."""
    config.nav, seen = [{"Home": "README.md"}], set()
    for level, title, text in re.findall(r"^(##+) (.*)\n((?:(?!#).*\n)*)", (DOCS / "README.md").read_text(), re.M):
        places = dict.fromkeys(_place((DOCS / path).resolve()) for _, path, _ in LINK.findall(text))
        pages = [place for place in places if place and place not in seen]
        seen.update(pages)
        (config.nav if level == "##" else next(iter(config.nav[-1].values()))).append({title: pages})


def on_files(files, config):
    for source, place in OUTSIDE.items():
        files.append(File.generated(config, place, abs_src_path=str(source)))


def on_page_markdown(markdown, page, **_):
    def rewrite(link: re.Match) -> str:
        target = (Path(page.file.abs_src_path).parent / link[2]).resolve()
        if not target.exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, link[2])
        if not (place := _place(target)):
            # The site has no source files.
            return link[1]
        return f"[{link[1]}]({os.path.relpath(place, os.path.dirname(page.file.src_uri) or '.')}{link[3] or ''})"

    return _indent_lists(LINK.sub(rewrite, markdown))


def _place(file: Path) -> str | None:
    return str(file.relative_to(DOCS)) if file.is_file() and file.is_relative_to(DOCS) else OUTSIDE.get(file)


def _indent_lists(markdown: str) -> str:
    """CommonMark aligns the content of a list item with the item's text, but MkDocs needs four spaces a level."""
    lines, columns, is_code = [], [], False
    for line in markdown.splitlines():
        indent = len(line) - len(line.lstrip(" "))
        was_in_item = len(columns)
        while line.strip() and not is_code and columns and indent < columns[-1]:
            columns.pop()
        marker = None if is_code else re.match(r" *(-|\d+\.) ", line)
        # MkDocs starts a list, and ends an item of several paragraphs, only after an empty line.
        if marker and (len(columns) == was_in_item or lines[-1].startswith(" ")):
            lines.append("")
        lines.append("    " * len(columns) + line[columns[-1] if columns else 0 :])
        if marker:
            columns.append(marker.end())
        is_code ^= line.lstrip().startswith("```")
    return "\n".join(lines)
