"""Writes what `corbel scan --mirror` downloads: Git's lists of tags, and a small database for the real Grype."""

import json
import sqlite3
import tempfile
import time
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from ..versions import VERSIONS
from .cache import sha256
from .shell import run

# The columns of Grype's schema 6 that a match needs. Grype adds the other tables and columns when it imports this.
TABLES = {
    "db_metadata": "build_timestamp datetime, model integer, revision integer, addition integer",
    "providers": "id text primary key, version text, processor text, date_captured datetime, input_digest text",
    "blobs": "id integer primary key, value text",
    "vulnerability_handles": "id integer primary key, name text, status text, provider_id text, blob_id integer",
    "packages": "id integer primary key, ecosystem text, name text",
    "operating_systems": "id integer primary key, name text, release_id text, major_version text, minor_version text, "
    "label_version text, codename text, channel text",
    "affected_package_handles": "id integer primary key, vulnerability_id integer, operating_system_id integer, "
    "package_id integer, blob_id integer",
    "package_specifier_overrides": "ecosystem text, replacement_ecosystem text",
}


@dataclass(frozen=True)
class Advisory:
    cve: str
    severity: str
    #: A Go module, or a source package of Debian.
    package: str
    fixed: str
    introduced: str = ""
    #: The ID of GitHub's advisory about a Go module.
    ghsa: str = ""
    #: The release of Debian, such as 12.
    debian: str = ""


CONTAINERD = "github.com/containerd/containerd/v2"
# From GitHub's advisory database.
PUBLISHED = [
    Advisory("CVE-2026-53488", "critical", CONTAINERD, "2.3.2", "2.3.0", "GHSA-xhf5-7wjv-pqxp"),
    Advisory("CVE-2026-46680", "high", CONTAINERD, "2.3.1", "2.3.0", "GHSA-fqw6-gf59-qr4w"),
    Advisory("CVE-2024-21626", "high", "github.com/opencontainers/runc", "1.1.12", "1.0.0-rc93", "GHSA-xr7r-f8xq-vfvv"),
    Advisory("CVE-2025-5187", "medium", "k8s.io/kubernetes", "1.33.4", "1.33.0", "GHSA-4x4m-3c2p-qppc"),
]


def write_tags(mirror: Path, component: str, tags: list[str]):
    file = mirror / f"github.com/{VERSIONS.defaults[component]['repository']}.git/info/refs"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("".join(f"{40 * '0'}\trefs/tags/{tag}\n" for tag in tags))


def write_database(mirror: Path, advisories: list[Advisory]):
    directory = mirror / "grype.anchore.io/databases/v6"
    directory.mkdir(parents=True, exist_ok=True)
    archive = directory / "vulnerability-db.tar.zst"
    with tempfile.TemporaryDirectory() as scratch:
        with closing(sqlite3.connect(f"{scratch}/vulnerability.db", isolation_level=None)) as database:
            _fill(database, advisories)
        run("tar", "--zstd", "-cf", archive, "-C", scratch, "vulnerability.db")
    (directory / "latest.json").write_text(json.dumps({"path": archive.name, "checksum": f"sha256:{sha256(archive)}"}))


def _fill(database: sqlite3.Connection, advisories: list[Advisory]):
    def insert(table: str, *values) -> int:
        return database.execute(f"insert into {table} values ({','.join('?' * len(values))})", values).lastrowid

    for table, columns in TABLES.items():
        database.execute(f"create table {table} ({columns})")
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    insert("db_metadata", now, 6, 1, 4)
    insert("package_specifier_overrides", "golang", "go-module")
    for provider in {"debian" if advisory.debian else "github" for advisory in advisories}:
        insert("providers", provider, "1", "", now, "")
    packages = {(advisory.package, "deb" if advisory.debian else "go-module") for advisory in advisories}
    packages = {name: insert("packages", None, ecosystem, name) for name, ecosystem in packages}
    systems = {advisory.debian for advisory in advisories} - {""}
    systems = {name: insert("operating_systems", None, "debian", "debian", name, "", "", "", "") for name in systems}
    for advisory in advisories:
        name, provider = advisory.ghsa or advisory.cve, "debian" if advisory.debian else "github"
        rating = {"scheme": "CHMLN", "value": advisory.severity, "rank": 1}
        details = {"id": name, "aliases": [advisory.cve], "severities": [rating]}
        handle = insert(
            "vulnerability_handles", None, name, "active", provider, insert("blobs", None, json.dumps(details))
        )
        bounds = (f">={advisory.introduced}," if advisory.introduced else "") + f"<{advisory.fixed}"
        version = {"type": "dpkg" if advisory.debian else "go", "constraint": bounds}
        affected = {
            "cves": [advisory.cve],
            "ranges": [{"version": version, "fix": {"version": advisory.fixed, "state": "fixed"}}],
        }
        blob = insert("blobs", None, json.dumps(affected))
        insert("affected_package_handles", None, handle, systems.get(advisory.debian), packages[advisory.package], blob)
