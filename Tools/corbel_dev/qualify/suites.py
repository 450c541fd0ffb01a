"""The suites, and the choice among them."""

import fnmatch
import json
import os
import re
from dataclasses import dataclass

from ..lab.shell import PROJECT, LabError, run

# The number of fresh seeds of each world. A seed of `mixed` or `dqlite` has five clusters.
WORLDS = {"one": 400, "mixed": 40, "dqlite": 40, "cloud": 100, "services": 400}
# The tests of power cuts replay what two tests of the other files have recorded.
TOGETHER = ["install", "rollback", "power_cuts"]


@dataclass(frozen=True)
class Suite:
    name: str
    command: tuple[str, ...]
    #: The processor cores that it needs for itself; None for the whole machine.
    cores: int | None = None
    #: Why it cannot run here; empty if it can.
    blocker: str = ""


def all_suites() -> list[Suite]:
    """Returns the suites in the order in which they run: first those that find the most in the least time."""
    return [
        *map(_target, ["check", "docs", "workflows", "test"]),
        *(
            Suite(f"simulator/{world}", ("make", "fresh-seeds", f"WORLD={world}", f"SEEDS={seeds}"))
            for world, seeds in WORLDS.items()
        ),
        *map(_target, ["script-test", "lab-test", "conformance", "store-test-long", "provider-test"]),
        *map(_target, ["fuzz-parsers", "fuzz-hub"]),
        *_scenarios(),
        *map(_target, ["browser-test", "e2e-minors", "scan"]),
        *_machines(),
        _target("corpus", PACKS="PALETTE_PACKS"),
        _target("stack", PACKS="PACKS"),
        _target("cloud-configs", CANVOS="CANVOS", KAIROS_DOCS="KAIROS_DOCS"),
        _target("release-test"),
    ]


def _target(name: str, **directories: str) -> Suite:
    """Each keyword is a variable of the target, with the caller's variable that provides its value."""
    settings = [f"{own}={os.environ.get(given, '')}" for own, given in directories.items()]
    missing = [f"`{given}=DIR`" for given in directories.values() if not os.environ.get(given)]
    return Suite(name, ("make", name, *settings), blocker=f"needs {' and '.join(missing)}" if missing else "")


def _scenarios() -> list[Suite]:
    listed = json.loads(run(PROJECT / "Tools/python", "-m", "System.e2e.catalogue", "--json"))
    listed.sort(key=lambda scenario: (scenario["onRequest"], not scenario["isSmall"]))
    return [
        Suite(
            f"{'e2e-extra' if scenario['onRequest'] else 'e2e'}/{scenario['name']}",
            ("make", "e2e", f"SCENARIO={scenario['name']}"),
            1 if scenario["isSmall"] else 2,
            scenario["blocker"],
        )
        for scenario in listed
    ]


def _machines() -> list[Suite]:
    names = sorted(file.stem.removeprefix("test_") for file in (PROJECT / "Tests/System/machines").glob("test_*.py"))
    return [
        Suite(
            f"vm/{'+'.join(group).replace('_', '-')}",
            ("make", "vm-test", "ONLY=" + " or ".join(f"test_{name}.py" for name in group)),
        )
        for group in [*([name] for name in names if name not in TOGETHER), TOGETHER]
    ]


def select(suites: list[Suite], only: str) -> list[Suite]:
    """Returns the suites that a word of `only` names, by their whole names or either half. No word selects all."""

    def matches(suite: Suite, word: str) -> bool:
        return any(fnmatch.fnmatchcase(part, word) for part in [suite.name, *suite.name.split("/")])

    words = only.replace(",", " ").split()
    for word in words:
        if not any(matches(suite, word) for suite in suites):
            raise LabError(f"ONLY: no suite matches {word}. Choose from: {', '.join(suite.name for suite in suites)}")
    return [suite for suite in suites if not words or any(matches(suite, word) for word in words)]


def shard(suites: list[Suite], part: str, seconds: dict[str, float]) -> list[Suite]:
    """Returns part `i/n` of the suites. The parts take about the same time, given the `seconds` of each suite."""
    found = re.fullmatch(r"(\d+)/(\d{1,3})", part)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise LabError(f"SHARD: {part} must be i/n with 1 <= i <= n <= 999, such as 2/4")
    parts = [[] for _ in range(int(found[2]))]
    for suite in sorted(suites, key=lambda suite: -seconds[suite.name]):
        min(parts, key=lambda chosen: sum(seconds[other.name] for other in chosen)).append(suite)
    return [suite for suite in suites if suite in parts[int(found[1]) - 1]]
