"""Reads packaging/versions.json, which names all that Corbel installs. docs/development/versions.md describes it."""

import json
from pathlib import Path

FILE = Path(__file__).resolve().parents[2] / "packaging/versions.json"


class Versions:
    def __init__(self, file: Path = FILE):
        document = json.loads(file.read_text())
        #: What `corbel init` installs, and what a release contains, by the names of the components.
        self.defaults: dict[str, dict] = document["defaults"]
        #: `sha256:HEX` by the URL of a file, or by the name of an image or a chart.
        self.digests: dict[str, str] = document["digests"]
        #: The builds of Debian and conda-forge that the lab runs without upstream's servers.
        self.packaged: dict[str, dict] = document["packaged"]
        #: The versions through which the scenario `upgrade-path` leads from the packaged ones to the defaults.
        self.intermediate: dict = document["intermediate"]

    def write(self, file: Path = FILE):
        file.write_text(json.dumps(vars(self), indent=2) + "\n")

    def version(self, name: str) -> str:
        return self.defaults[name]["version"]

    def files(self, name: str, architecture: str, version: str | None = None) -> dict[str, str]:
        """Returns the URLs of a component's downloads, each by the name of its program, or as `archive`."""
        files = self.defaults[name].get("files", {})
        return {key: url.format(version=version or self.version(name), arch=architecture) for key, url in files.items()}

    def checksum_url(self, name: str, url: str) -> str:
        """Returns where upstream publishes the checksum of one of these downloads."""
        directory, _, file = url.rpartition("/")
        return f"{directory}/{self.defaults[name]['checksumFile'].format(file=file, version=self.version(name))}"

    def images(self, name: str) -> list[str]:
        return [image.format(version=self.version(name)) for image in self.defaults[name].get("images", [])]

    def chart(self, name: str) -> str:
        """Returns the name of a component's chart in its OCI registry; empty if it has none."""
        return self.defaults[name].get("chart", "").format(version=self.version(name))


VERSIONS = Versions()
