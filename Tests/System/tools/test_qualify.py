"""The choice of suites, their runs and the reports of `make qualify`."""

import contextlib
import io
import re
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

import pytest

from corbel_dev.lab.shell import PROJECT, LabError, run
from corbel_dev.qualify import results, suites
from corbel_dev.qualify.results import Result
from corbel_dev.qualify.runner import Attempt, Runner
from corbel_dev.qualify.suites import Suite


def names(chosen: list[Suite]) -> list[str]:
    return [suite.name for suite in chosen]


class SelectionTests(unittest.TestCase):
    SECONDS = {"test": 90, "lab-test": 10, "e2e/restore": 40, "e2e/restore-lost": 40}
    SUITES = [Suite(name, ()) for name in SECONDS]

    def test_a_word_names_a_suite_or_a_group(self):
        assert names(suites.select(self.SUITES, "restore,test")) == ["test", "e2e/restore"]
        assert names(suites.select(self.SUITES, "e2e")) == ["e2e/restore", "e2e/restore-lost"]
        with pytest.raises(LabError, match="no suite matches tset"):
            suites.select(self.SUITES, "e2e tset")

    def test_shards_have_each_suite_once_and_the_same_duration(self):
        assert [names(suites.shard(self.SUITES, part, self.SECONDS)) for part in ["1/2", "2/2"]] == [
            ["test"],
            ["lab-test", "e2e/restore", "e2e/restore-lost"],
        ]
        for part in ["0/2", "3/2", "2", "1/0"]:
            with pytest.raises(LabError):
                suites.shard(self.SUITES, part, self.SECONDS)

    def test_the_suites_are_known_before_any_package_is_installed(self):
        assert "lifecycle" in run(PROJECT / "Tools/python", "-S", "-m", "System.e2e.catalogue", "--json")

    def test_each_suite_is_a_target_and_has_a_row(self):
        everything, listed = suites.all_suites(), run("make", "help", cwd=PROJECT)
        page = (PROJECT / "docs/STATUS.md").read_text()
        for suite in everything:
            assert f"make {suite.command[1]} " in listed
            assert f"| `{suite.name}` |" in page, "run `make qualify OPTIONS=--report`"


class RunnerTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def outcomes(self, cores: int | None = None, attempts: int = 2, **scripts: str) -> dict[str, str]:
        due = [
            Suite(name, ("timeout", "60", "sh", "-ec", f"cd {self.directory}; {script}"), cores)
            for name, script in scripts.items()
        ]
        previous = results.newest(results.saved(self.directory))
        Runner(self.directory, "abc", previous, dict.fromkeys(scripts, 1), 2, attempts).run(due)
        return {result.suite: result.outcome for result in results.saved(self.directory)}

    def test_a_pass_on_the_second_try_is_flaky(self):
        assert self.outcomes(a="false", b="! mkdir tried", c="true") == {"a": "failed", "b": "flaky", "c": "passed"}
        assert self.outcomes(a="true")["a"] == "flaky"

    def test_small_suites_run_side_by_side(self):
        run("mkfifo", self.directory / "pipe")
        assert self.outcomes(1, 1, a="echo > pipe", b="cat pipe") == {"a": "passed", "b": "passed"}

    def test_a_stopped_suite_leaves_no_process(self):
        pipe = self.directory / "pipe"
        run("mkfifo", pipe)
        attempt = Attempt(Suite("a", ("sh", "-c", f"sleep 600 > {pipe} || true")), 1, self.directory)
        with open(pipe) as output:
            attempt.stop()
            # It ends only once its writer has.
            run("cat", stdin=output, timeout=60)

    def test_other_suites_run_in_turn(self):
        assert self.outcomes(None, 1, a="true", b="test -e a.json") == {"a": "passed", "b": "passed"}


class ReportTests(unittest.TestCase):
    RESULTS = [
        Result("test", "passed", "abc", "2026-01-02 03:04", 90, seed="17"),
        Result("e2e/a", "flaky", "def", "2026-01-01 00:00", 6),
        Result("e2e/b", "failed", "abc", "2026-01-02 03:05", 60, "\x1b[31m<"),
        Result("stack", "not run", detail="why"),
    ]

    def test_the_table_can_be_read_and_leaves_the_rest_of_its_page(self):
        page = results.write_table(f"before\n{results.START}old\n{results.END}after\n", self.RESULTS)
        assert results.read_table(page)[:2] == self.RESULTS[:2]
        assert re.search(r"(?s)^before\n.*\| not run: why \|.*\nafter\n$", page)
        assert results.write_table(page, self.RESULTS) == page

    def test_a_failed_run_only_raises_an_estimate(self):
        known = [*self.RESULTS[:3], Result("soak", "failed", seconds=5000)]
        assert results.estimates(["test", "e2e/b", "soak", "new"], known) == {
            "test": 90,
            "e2e/b": 360,
            "soak": 5000,
            "new": 360,
        }

    def test_junit_has_each_outcome(self):
        root = ElementTree.fromstring(results.junit(self.RESULTS))
        assert [[child.tag for child in case] for case in root] == [[], ["flakyFailure"], ["failure"], ["skipped"]]
