"""Runs the suites that have not passed on this commit yet, and writes the reports."""

import argparse
import fcntl
import os
import signal
import sys

from ..lab.isolation import INTERRUPTED
from ..lab.shell import PROJECT, LabError, run
from . import results, suites
from .results import FAILED, NOT_RUN, Result
from .runner import Runner
from .suites import Suite

DIRECTORY = PROJECT / ".build/qualify"
PAGE = "docs/STATUS.md"


def main() -> int:
    options = _options()
    everything = suites.all_suites()
    # Only the committed table is the same for all shards.
    committed = results.read_table(_git("show", f"HEAD:{PAGE}"))
    estimates = results.estimates([suite.name for suite in everything], committed)
    chosen = suites.shard(suites.select(everything, options.only), options.shard, estimates)
    if options.list:
        for suite in chosen:
            print(f"{suite.name:32} {estimates[suite.name] / 60:4.0f} min  {suite.blocker}".rstrip())
        return 0
    DIRECTORY.mkdir(parents=True, exist_ok=True)
    with open(DIRECTORY / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise LabError("another `make qualify` is running in this checkout") from None
        commit = _commit()
        if not options.report:
            _check_sources(commit)
        try:
            if not options.report:
                _run(chosen, commit, estimates, options)
        finally:
            current = _report(everything, chosen, commit)
    return 1 if any(result.outcome == FAILED for result in current) else 0


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="make qualify OPTIONS=", description=__doc__)
    parser.add_argument("--only", default="", help="the suites or groups to run, such as 'test e2e vm/clocks'")
    parser.add_argument("--shard", default="1/1", metavar="i/n", help="run only this part of them")
    parser.add_argument("--list", action="store_true", help="list the suites, and run none")
    parser.add_argument("--report", action="store_true", help="write the reports from the saved results, and run none")
    parser.add_argument("--again", action="store_true", help="also run the suites that have passed on this commit")
    parser.add_argument("--once", action="store_true", help="do not run a suite again if it fails")
    return parser.parse_args()


def _run(chosen: list[Suite], commit: str, estimates: dict[str, float], options: argparse.Namespace):
    previous = _results_of(commit)
    passed = [] if options.again else [name for name, result in previous.items() if result.is_success]
    due = [suite for suite in chosen if not suite.blocker and suite.name not in passed]
    print(
        f"Commit {commit}: {len(due)} of {len(chosen)} suites are due. Ctrl-C stops, and the same command continues.",
        file=sys.stderr,
    )
    # `make release` needs a clean tree. The saved results bring the rows back.
    page = PROJECT / PAGE
    committed = _git("show", f"HEAD:{PAGE}") + "\n"
    if results.write_table(page.read_text(), []) == results.write_table(committed, []):
        page.write_text(committed)
    runner = Runner(DIRECTORY, commit, previous, estimates, len(os.sched_getaffinity(0)), 1 if options.once else 2)
    runner.run(due, lambda: _check_sources(commit))


def _report(everything: list[Suite], chosen: list[Suite], commit: str) -> list[Result]:
    """Writes the table and the JUnit report, and returns the results of the chosen suites on this commit."""

    def rows(listed: list[Suite], known: dict[str, Result], reason: str) -> list[Result]:
        return [
            known.get(suite.name) or Result(suite.name, NOT_RUN, detail=suite.blocker or reason) for suite in listed
        ]

    page = PROJECT / PAGE
    last = results.newest(results.read_table(page.read_text()) + results.saved(DIRECTORY))
    page.write_text(results.write_table(page.read_text(), rows(everything, last, "no run has included it")))
    current = rows(chosen, _results_of(commit), "no run on this commit has reached it")
    (DIRECTORY / "junit.xml").write_bytes(results.junit(current))
    blockers = {suite.name: suite.blocker for suite in chosen}
    for result in current:
        if result.outcome in [FAILED, results.FLAKY]:
            print(f"{result.outcome}: {result.suite}")
        elif result.outcome == NOT_RUN and blockers[result.suite]:
            print(f"not run: {result.suite} {result.detail}")
    print(f"Commit {commit}: {results.summary(current) or 'no suite'}. See {PAGE} and .build/qualify/junit.xml")
    return current


def _results_of(commit: str) -> dict[str, Result]:
    return results.newest([result for result in results.saved(DIRECTORY) if result.commit == commit])


def _commit() -> str:
    """Returns the last commit that has changed more than the report."""
    return _git("log", "--max-count=1", "--format=%H", "--", ".", f":!{PAGE}")[:8]


def _check_sources(commit: str):
    if changes := _git("status", "--porcelain", "--", ".", f":!{PAGE}"):
        raise LabError(f"results belong to a commit. Commit or stash these changes first:\n{changes}")
    if _commit() != commit:
        raise LabError(f"the checkout is no longer at {commit}. To work during a run, give the run a clone of its own")


def _git(*words: str) -> str:
    return run("git", *words, cwd=PROJECT).rstrip("\n")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(INTERRUPTED)
