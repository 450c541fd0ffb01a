"""The lab's hub: `corbel serve`, and the command line as its administrator."""

import json
import os
import subprocess
import time
from pathlib import Path

from . import programs
from .api import API
from .network import HUB_ADDRESS
from .shell import CORBEL, LabError, run
from .systems import Image

START_SECONDS = 60


class Hub:
    def __init__(self, directory: Path, port: int, listen: str = "0.0.0.0"):
        self.port = port
        self._listen = listen
        self.url = f"https://{HUB_ADDRESS}:{port}"
        self.data = directory / "hub"
        self.kubeconfig = self.data / "admin.kubeconfig"
        self.ca = self.data / "pki/ca.pem"
        self.log = directory / "hub.log"
        self.api: API | None = None
        #: Further options of `corbel serve`, for the next start.
        self.options: list[str] = []
        #: The program of the next start, and of commands.
        self.program = CORBEL
        self._process: subprocess.Popen | None = None

    def start(self):
        """Returns once the hub serves. It keeps its data across restarts."""
        with open(self.log, "a") as log:
            start = log.tell()
            self._process = subprocess.Popen(
                [
                    self.program,
                    "serve",
                    "--data-dir",
                    self.data,
                    "--listen",
                    f"{self._listen}:{self.port}",
                    "--tls-san",
                    HUB_ADDRESS,
                    "--allow-network",
                    f"{HUB_ADDRESS}/24",
                    "--web-libraries-dir",
                    programs.web_libraries(),
                    *self.options,
                ],
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        deadline = time.monotonic() + START_SECONDS
        # This line appears once the kubeconfig exists.
        while b"try: kubectl" not in (output := self.log.read_bytes()[start:]):
            if self._process.poll() is not None or time.monotonic() > deadline:
                raise LabError(f"the hub did not start:\n{output[-2000:].decode(errors='replace')}")
            time.sleep(0.1)
        self.api = API(self.kubeconfig)

    @property
    def pid(self) -> int:
        return self._process.pid

    def create_token(self, host: str) -> str:
        """Returns a registration token for a host. A hub of 0.1.0 cannot limit it."""
        return self.corbel("token", "create", *(["--hosts", host] if self.program == CORBEL else []))

    def stop(self):
        """Ends the hub as systemd does."""
        self._process.terminate()
        self._process.wait()

    def kill(self):
        """Ends the hub with SIGKILL."""
        if self._process:
            self._process.kill()
            self._process.wait()

    def corbel(self, *words, **options) -> str:
        """Runs `corbel`, and returns its output. Raises LabError if it fails."""
        return run(self.program, *words, env=self._environment, **options)

    def attempt(self, *words, input: str = "") -> subprocess.CompletedProcess:
        """Runs `corbel` where its exit code or its error message is the result."""
        command = [str(word) for word in [self.program, *words]]
        return subprocess.run(command, input=input, capture_output=True, text=True, env=self._environment)

    def apply(self, *objects: dict):
        self.corbel("apply", "--no-wait", "-f", "-", input=documents(objects))

    def publish(self, image: Image):
        """Makes an OS or Kubernetes available to clusters, as docs/how-to/build-an-os-image.md describes."""
        self.corbel("image", "push", image.image)
        self.corbel("apply", "-f", image.pack)

    @property
    def _environment(self) -> dict[str, str]:
        path = f"{programs.helm()}:{os.environ['PATH']}"
        return os.environ | {
            "CORBEL_KUBECONFIG": str(self.kubeconfig),
            "PATH": path,
            "XDG_CACHE_HOME": str(self.data.parent / "cache"),
        }


def documents(objects) -> str:
    """Returns objects as a file for `corbel apply`."""
    return "\n---\n".join(json.dumps(item, indent=2) for item in objects) + "\n"
