"""kubectl as a function: arguments in, output out, and a failure with all details if the outcome is unexpected."""

import json
import os
import queue
import subprocess
import threading
from dataclasses import dataclass, field, replace
from pathlib import Path

TIMEOUT_SECONDS = 60


@dataclass(frozen=True)
class Kubectl:
    program: str
    kubeconfig: Path
    #: The home directory, in which kubectl caches discovery.
    home: Path
    namespace: str = "default"
    user: str = ""
    environment: dict = field(default_factory=dict)

    def within(self, namespace: str) -> "Kubectl":
        return replace(self, namespace=namespace)

    def acting_as(self, user: str) -> "Kubectl":
        return replace(self, user=user)

    def with_env(self, **environment: str) -> "Kubectl":
        return replace(self, environment=self.environment | environment)

    def __call__(self, *arguments, stdin=None) -> str:
        """Returns the standard output. Fails if kubectl does."""
        return self._run(0, arguments, stdin).stdout

    def warns(self, *arguments, stdin=None) -> str:
        """Returns the standard error of a command that succeeds."""
        return self._run(0, arguments, stdin).stderr

    def fails(self, *arguments, stdin=None, status=1) -> str:
        """Returns the standard error of a command that fails. Fails if it succeeds or has another exit status."""
        return self._run(status, arguments, stdin).stderr

    def json(self, *arguments, stdin=None) -> dict:
        return json.loads(self(*arguments, "-o", "json", stdin=stdin))

    def apply(self, *objects, options=()) -> str:
        return self("apply", "-f", "-", *options, stdin=objects)

    def follow(self, *arguments) -> "RunningKubectl":
        """Starts a command that runs until it is killed."""
        return RunningKubectl(self._command(arguments), self._environment)

    @property
    def _environment(self) -> dict:
        own = {"HOME": str(self.home), "KUBECONFIG": str(self.kubeconfig)}
        return {"PATH": os.environ["PATH"]} | own | self.environment

    def _command(self, arguments) -> list:
        impersonation = ["--as", self.user] if self.user else []
        return [self.program, "--namespace", self.namespace, *impersonation, *map(str, arguments)]

    def _run(self, status, arguments, stdin) -> subprocess.CompletedProcess:
        command = self._command(arguments)
        result = subprocess.run(
            command, input=text(stdin), env=self._environment, capture_output=True, text=True, timeout=TIMEOUT_SECONDS
        )
        details = f"{' '.join(command)}\nexit {result.returncode}, not {status}\n{result.stdout}{result.stderr}"
        assert result.returncode == status, details
        return result


class RunningKubectl:
    """A running kubectl whose output is read line by line."""

    def __init__(self, command, environment):
        self._process = subprocess.Popen(
            command,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self._lines = queue.SimpleQueue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._process.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put(None)

    def line(self) -> str:
        """Returns the next line. Fails if none comes in time."""
        try:
            line = self._lines.get(timeout=TIMEOUT_SECONDS)
        except queue.Empty:
            raise AssertionError(f"no line within {TIMEOUT_SECONDS} s") from None
        assert line is not None, f"exited with {self._process.wait()} where a line was expected"
        return line

    def wait(self) -> int:
        """Waits until the command exits, and returns its exit status."""
        return self._process.wait(TIMEOUT_SECONDS)

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    def __enter__(self) -> "RunningKubectl":
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()


def text(stdin):
    """Returns text as it is, and objects as a stream of JSON: in YAML, the clients disagree about a bare `n`."""
    if stdin is None or isinstance(stdin, str):
        return stdin
    return "\n".join(json.dumps(item) for item in ([stdin] if isinstance(stdin, dict) else stdin))
