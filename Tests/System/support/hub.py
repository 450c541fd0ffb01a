"""A `corbel serve` for the tests, on a free port and with its own data directory."""

import os
import re
import signal
import sqlite3
import subprocess
import threading
from pathlib import Path

from corbel_dev.lab.shell import PROJECT

START_SECONDS = 60
STOP_SECONDS = 30


class Hub:
    """Starts, stops and kills the server. A restart keeps the port and the data, like the restart of a service."""

    def __init__(self, program: str, directory: Path, options: list[str] = None):
        if options is None:
            options = []
        self.program = program
        self.options = options
        self.data = directory / "data"
        self.log = directory / "serve.log"
        self.port = 0
        self.process = None
        self._reader = None
        self._serving = threading.Event()

    @property
    def kubeconfig(self) -> Path:
        return self.data / "admin.kubeconfig"

    @property
    def url(self) -> str:
        return f"https://127.0.0.1:{self.port}"

    @property
    def ca(self) -> Path:
        return self.data / "pki" / "ca.pem"

    def start(self) -> "Hub":
        """Returns once the server reports that it serves; fails with its log if it exits instead."""
        self._serving.clear()
        # The server exits when its standard input closes, so that it never outlives the tests.
        self.process = subprocess.Popen(
            [
                self.program,
                "serve",
                "--data-dir",
                self.data,
                "--listen",
                f"127.0.0.1:{self.port}",
                "--end-with-input",
                *self.options,
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )
        self._reader = threading.Thread(target=self._read, args=[self.process.stderr], daemon=True)
        self._reader.start()
        assert self._serving.wait(START_SECONDS), f"not serving after {START_SECONDS} s:\n{self._log_text()}"
        assert self.process.poll() is None, f"exited with {self.process.returncode}:\n{self._log_text()}"
        return self

    def stop(self):
        """Stops the server with SIGTERM, and fails if its exit status is not 0."""
        self.process.send_signal(signal.SIGTERM)
        try:
            status = self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"still running {STOP_SECONDS} s after SIGTERM:\n{self._log_text()}") from None
        self._reader.join()
        assert status == 0, f"exited with {status}:\n{self._log_text()}"

    def kill(self):
        """Stops the server with SIGKILL."""
        self.process.kill()
        self.process.wait()
        self._reader.join()

    def compact(self):
        """Compacts the store of a stopped server up to now, as the server itself does after five to ten minutes."""
        assert self.process.poll() is not None, "the store belongs to the server while it runs"
        with sqlite3.connect(self.data / "store.sqlite") as database:
            changed = database.execute("UPDATE compaction SET promised = (SELECT max(revision) FROM change)").rowcount
        database.close()
        assert changed == 1

    def token(self) -> str:
        """Returns a bearer token for the administrator."""
        command = [self.program, "token", "--data-dir", self.data]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()

    def _read(self, lines):
        with self.log.open("a") as log:
            for line in lines:
                log.write(line)
                log.flush()
                if found := re.match(r"serving on https://\S+:(\d+)$", line):
                    self.port = int(found[1])
                # The next line appears once the kubeconfig exists.
                if line.startswith("try: kubectl"):
                    self._serving.set()
        # The server has exited. Wake `start`, which then reports that.
        self._serving.set()

    def _log_text(self) -> str:
        return self.log.read_text()[-4000:] if self.log.exists() else "(no log)"


def program() -> str:
    """Returns the binary under test: `CORBEL`, or the debug build of this tree."""
    built = PROJECT / ".build" / "debug" / "corbel"
    path = Path(os.environ.get("CORBEL", built)).absolute()
    assert os.access(path, os.X_OK), f"{path} is not a program; build it, or name another in CORBEL"
    return str(path)
