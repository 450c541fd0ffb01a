"""Runs commands without printing anything, since the terminal shows a checklist."""

import os
import platform
import shlex
import subprocess
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[3]
CORBEL = Path(os.environ.get("CORBEL") or PROJECT / ".build/debug/corbel").absolute()
# Of this machine, as Debian and Go name it.
ARCHITECTURE = "arm64" if platform.machine() == "aarch64" else "amd64"
# How many lines of a failed command's output an error contains.
TAIL = 20


class LabError(Exception):
    """A failure whose message is meant for the user."""


def run(*words, **options) -> str:
    """Runs a command and returns its standard output. The options are those of `subprocess.run`.

    Raises `LabError` with the command and the end of its output if it cannot start, times out or fails."""
    command = [str(word) for word in words]
    if "input" not in options:
        options.setdefault("stdin", subprocess.DEVNULL)
    try:
        result = subprocess.run(command, capture_output=True, text=True, errors="replace", **options)
    except OSError as error:
        raise LabError(f"cannot run {command[0]}: {error.strerror}") from error
    except subprocess.TimeoutExpired as error:
        raise LabError(f"`{shlex.join(command)}` did not finish within {error.timeout:.0f} s") from error
    if result.returncode != 0:
        lines = [*result.stdout.splitlines(), *result.stderr.splitlines()][-TAIL:]
        raise LabError("\n".join([f"`{shlex.join(command)}` ended with status {result.returncode}", *lines]))
    return result.stdout
