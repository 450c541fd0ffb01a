"""The last result of each suite: as a file of its own, as a row of docs/STATUS.md, and as JUnit XML."""

import json
import re
from dataclasses import asdict, dataclass
from pathlib import Path
from xml.etree import ElementTree

PASSED, FLAKY, FAILED, NOT_RUN = OUTCOMES = "passed", "flaky", "failed", "not run"
START, END = "<!-- `make qualify` writes this table. -->\n", "<!-- End of the table. -->\n"
ROW = re.compile(r"\| `(\S+)` \| \**(passed|flaky|failed)\**(?: with `SEED=(\d+)`)? \| (\w+) \| (.+) \| ([\d.]+) \|")
# The estimate for a suite that has never run, in seconds.
USUAL_DURATION = 360


@dataclass(frozen=True)
class Result:
    suite: str
    outcome: str
    commit: str = ""
    #: When the suite ended, in UTC, such as "2026-12-28 10:43".
    date: str = ""
    #: The duration of the last attempt.
    seconds: float = 0
    #: Why the suite has not run, or the end of the log of its last failed attempt.
    detail: str = ""
    #: The seed of the suite's random choices, if it has printed one.
    seed: str = ""

    @property
    def is_success(self) -> bool:
        return self.outcome in [PASSED, FLAKY]

    def save(self, directory: Path):
        file = directory / f"{self.suite}.json"
        file.with_suffix(".new").write_text(json.dumps(asdict(self)))
        file.with_suffix(".new").rename(file)


def saved(directory: Path) -> list[Result]:
    return [Result(**json.loads(file.read_text())) for file in sorted(directory.rglob("*.json"))]


def newest(results: list[Result]) -> dict[str, Result]:
    """Returns the last result of each suite. Of two with the same date, the later one in the list counts."""
    return {result.suite: result for result in sorted(results, key=lambda result: result.date)}


def estimates(suites: list[str], results: list[Result]) -> dict[str, float]:
    """Returns the seconds that each suite is expected to take. A failed run may have ended early."""
    measured = {result.suite: max(result.seconds, 1 if result.is_success else USUAL_DURATION) for result in results}
    return {suite: measured.get(suite, USUAL_DURATION) for suite in suites}


def read_table(page: str) -> list[Result]:
    """Returns the results of the suites that have run, from the text of docs/STATUS.md."""
    return [
        Result(suite, outcome, commit, date, float(minutes) * 60, seed=seed)
        for suite, outcome, seed, commit, date, minutes in ROW.findall(page)
    ]


def write_table(page: str, results: list[Result]) -> str:
    """Returns the text of docs/STATUS.md with another table."""
    lines = [f"{summary(results)}.", "", "| Suite | Result | Commit | Date (UTC) | Minutes |", "|---|---|---|---|---:|"]
    for result in results:
        if result.outcome == NOT_RUN:
            lines.append(f"| `{result.suite}` | not run: {result.detail} | | | |")
        else:
            outcome = result.outcome if result.outcome == PASSED else f"**{result.outcome}**"
            outcome += f" with `SEED={result.seed}`" if result.seed else ""
            lines.append(
                f"| `{result.suite}` | {outcome} | {result.commit} | {result.date} | {result.seconds / 60:.1f} |"
            )
    return "\n".join([page[: page.index(START)] + START, *lines, "", page[page.index(END) :]])


def summary(results: list[Result]) -> str:
    outcomes = [result.outcome for result in results]
    return ", ".join(f"{outcomes.count(outcome)} {outcome}" for outcome in OUTCOMES if outcome in outcomes)


def junit(results: list[Result]) -> bytes:
    """Returns a report with a test case for each suite. `flakyFailure` is the element of Maven Surefire."""
    outcomes = [result.outcome for result in results]
    root = ElementTree.Element(
        "testsuite",
        name="corbel",
        tests=str(len(results)),
        errors="0",
        failures=str(outcomes.count(FAILED)),
        skipped=str(outcomes.count(NOT_RUN)),
    )
    for result in results:
        group, _, name = result.suite.rpartition("/")
        case = ElementTree.SubElement(
            root, "testcase", classname=group or name, name=name, time=f"{result.seconds:.0f}"
        )
        if result.outcome == NOT_RUN:
            ElementTree.SubElement(case, "skipped", message=result.detail)
        elif result.outcome != PASSED:
            element = ElementTree.SubElement(case, "failure" if result.outcome == FAILED else "flakyFailure")
            # XML cannot express the control characters of a terminal.
            element.text = re.sub(r"[\x00-\x08\x0b-\x1f]", "", result.detail)
    ElementTree.indent(root)
    return ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)
