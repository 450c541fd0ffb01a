"""Directories that are built once and then reused."""

import fcntl
import hashlib
import os
import shutil
import uuid
from collections.abc import Callable
from pathlib import Path

from .shell import PROJECT

CACHE = PROJECT / ".build/lab"


def cached(entry: Path, build: Callable[[Path], None], replaces: str | None = None) -> Path:
    """Returns the directory `entry`. If it does not exist, `build` fills an empty directory, which then becomes it.

    An entry is complete or absent, even after a kill. Of several processes, one builds and the others wait.
    `replaces` is a glob pattern for the entries beside it that a new one makes obsolete."""
    if entry.exists():
        return entry
    entry.parent.mkdir(parents=True, exist_ok=True)
    # One lock for the whole directory, so that whatever is unfinished there belongs to a process that has ended.
    with open(entry.parent / ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if entry.exists():
            return entry
        _remove_partial(entry.parent)
        try:
            # A new name, since the children of a killed process may still write to the previous one.
            partial = _partial_name(entry.parent)
            partial.mkdir()
            build(partial)
            partial.rename(entry)
            for obsolete in set(entry.parent.glob(replaces)) - {entry} if replaces else []:
                obsolete.rename(_partial_name(entry.parent))
        finally:
            _remove_partial(entry.parent)
    return entry


def _partial_name(parent: Path) -> Path:
    return parent / f".partial-{uuid.uuid4().hex}"


def _remove_partial(parent: Path):
    for directory in parent.glob(".partial-*"):
        shutil.rmtree(directory, ignore_errors=True)


def sha256(file: Path) -> str:
    with open(file, "rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()


def fingerprint(*inputs: str | Path) -> str:
    """Returns a short hash of strings, and of the names, permissions and contents of files and directories."""
    parts = []
    for item in inputs:
        if isinstance(item, str):
            parts.append(item)
            continue
        for file in sorted(item.rglob("*")) if item.is_dir() else [item]:
            if file.is_file():
                parts.append(f"{file.relative_to(item)} {os.access(file, os.X_OK)} {sha256(file)}")
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:16]
