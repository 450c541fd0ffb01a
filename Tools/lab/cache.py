"""Directories that are built once and then reused."""

import fcntl
import hashlib
import os
import shutil
from collections.abc import Callable
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
CACHE = REPOSITORY / ".build/lab"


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
        partial = entry.parent / ".partial"
        _remove(partial)
        partial.mkdir()
        try:
            build(partial)
            partial.rename(entry)
        finally:
            _remove(partial)
        for obsolete in set(entry.parent.glob(replaces)) - {entry} if replaces else []:
            _remove(obsolete.rename(partial))
    return entry


def _remove(directory: Path):
    if directory.exists():
        shutil.rmtree(directory)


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
