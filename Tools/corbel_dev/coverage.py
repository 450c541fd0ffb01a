"""Reports how many lines of each module the tests have run. `make coverage` calls it."""

import json
from collections import Counter
from pathlib import Path

from .lab.shell import PROJECT, run

FOLDER = PROJECT / ".build/coverage"
SOURCES = PROJECT / "Sources"


def main():
    # The PATH may have the tools of another LLVM, which cannot read these profiles.
    tools = Path(json.loads(run("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"]).parents[1] / "bin"
    profile = FOLDER / "merged.profdata"
    # A program that a test kills may leave half a profile.
    run(tools / "llvm-profdata", "merge", "--failure-mode=all", "--output", profile, FOLDER / "profiles")
    # The program of the tests contains every module.
    inputs = [FOLDER / "debug/corbelPackageTests.xctest", f"--instr-profile={profile}", "--sources", SOURCES]
    run(tools / "llvm-cov", "show", "--format=html", f"--output-dir={FOLDER / 'html'}", *inputs)
    lines = Counter()
    covered = Counter()
    for file in json.loads(run(tools / "llvm-cov", "export", "--summary-only", *inputs))["data"][0]["files"]:
        module = "/".join(Path(file["filename"]).relative_to(SOURCES).parts[:2])
        for name in [module, "total"]:
            lines[name] += file["summary"]["lines"]["count"]
            covered[name] += file["summary"]["lines"]["covered"]
    print(f"{'MODULE':32} {'LINES':>7} {'MISSED':>7} {'COVERED':>8}")
    for name, count in sorted(lines.items()):
        print(f"{name:32} {count:7} {count - covered[name]:7} {covered[name] / count:8.1%}")
    print(f"The lines are in {FOLDER / 'html/index.html'}")


if __name__ == "__main__":
    main()
