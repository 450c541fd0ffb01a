"""packaging/versions.json, and the tool that keeps it up to date."""

from datetime import date

import pytest

from corbel_dev import upstream
from corbel_dev.lab.shell import PROJECT, LabError
from corbel_dev.versions import VERSIONS, Versions

TODAY = date(2027, 1, 1)


def advanced(tags: str, **fields) -> dict:
    component = {"version": "1.4.3", "repository": "example/tool", **fields}
    upstream.advance(component, "".join(f"0123\trefs/tags/{tag}\n" for tag in tags.split()), TODAY)
    return component


def test_takes_the_last_patch_of_the_series():
    assert advanced("v1.4.10 v1.4.3 v1.4.9 v1.4.11-rc.1 api/v1.4.12 v1.40.0 v1.5.0")["version"] == "1.4.10"
    assert advanced("chart-1.4.3 chart-1.4.4 v1.4.5", tagPrefix="chart-")["version"] == "1.4.4"


def test_refuses_a_version_that_upstream_lacks():
    with pytest.raises(LabError, match="has no release 1.4.3"):
        advanced("v1.4.2")


def test_newer_series_end_the_support():
    assert "endOfLife" not in advanced("v1.4.3 v1.5.0 v1.5.1 v1.6.0-rc.1", supportedSeries=2)
    assert advanced("v1.4.3 v1.5.0 v2.0.0", supportedSeries=2)["endOfLife"] == "2027-01-01"


def test_a_release_needs_supported_defaults():
    versions = Versions()
    versions.defaults = {"old": {"version": "1.0", "endOfLife": "2027-01-01"}, "open": {"version": "1.0"}}
    assert upstream.unsupported(versions, date(2026, 12, 31)) == []
    assert upstream.unsupported(versions, TODAY) == ["old 1.0 reached its end of life on 2027-01-01"]


def test_other_files_have_the_defaults():
    assert list(upstream.outdated_files(VERSIONS)) == []
    for recipe in ["installer", f"debian-{VERSIONS.version('debian')}"]:
        assert VERSIONS.images("debian")[0] in (PROJECT / f"packaging/recipes/{recipe}.Containerfile").read_text()
