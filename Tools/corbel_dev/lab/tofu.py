"""OpenTofu for the tests. TOFU names the program, and TOFU_PROVIDERS the directory of its providers."""

import json
import os
from pathlib import Path

from .shell import PROJECT, LabError, run

MODULES = PROJECT / "packaging/terraform"


class Tofu:
    """Runs in the directory of one configuration, without the user's settings. It downloads nothing."""

    def __init__(self, directory: Path, path: str = os.environ["PATH"]):
        directory.mkdir(exist_ok=True)
        self.directory = directory
        self._environment = {"PATH": path, "HOME": str(directory), "TF_CLI_ARGS": "-no-color", "TF_INPUT": "0"}

    def __call__(self, *words, timeout: float = 300) -> str:
        return run(_setting("TOFU"), *words, cwd=self.directory, env=self._environment, timeout=timeout)

    def init(self):
        self("init", f"-plugin-dir={_setting('TOFU_PROVIDERS')}")

    def configure(self, kubeconfig: Path, **blocks):
        """Replaces the configuration with these blocks, in Terraform's JSON syntax."""
        provider = {"kubernetes": {"config_path": str(kubeconfig)}}
        (self.directory / "main.tf.json").write_text(json.dumps({"provider": provider, **blocks}, indent=2))
        self.init()

    def module(self, kind: str, **inputs) -> dict:
        """Returns a block that calls one of Corbel's modules."""
        return {"source": os.path.relpath(MODULES / kind, self.directory.resolve()), **inputs}

    def apply(self, *words, **options) -> str:
        return self("apply", "-auto-approve", *words, **options)

    def plan(self) -> dict[str, str]:
        """Returns the action, such as "update", for each resource that would change."""
        events = map(json.loads, self("plan", "-json").splitlines())
        changes = [event["change"] for event in events if event["type"] == "planned_change"]
        return {change["resource"]["addr"]: change["action"] for change in changes}


def _setting(variable: str) -> Path:
    if not os.environ.get(variable):
        raise LabError(f"{variable} is not set; `make conformance` and `make e2e SCENARIO=terraform` set it")
    return Path(os.environ[variable]).absolute()
