"""The scripts that look at a checkout: the work tree of the gate, and the demo's choice of installed programs."""

from pathlib import Path

import pytest

from corbel_dev.lab.shell import PROJECT, run

COMMIT = "git add --all; git -c user.name=Test -c user.email=test@example.com commit --quiet --message change"


def shell(script: str, directory: Path):
    run("sh", "-ec", script, cwd=directory)


@pytest.fixture
def checkout(tmp_path) -> Path:
    shell(f"git init a; cd a; echo '*.o' > .gitignore; echo 1 | tee same edited removed damaged; {COMMIT}", tmp_path)
    return tmp_path / "a"


def test_the_work_tree_is_exactly_the_commit_and_keeps_the_build(checkout, tmp_path):
    tree = tmp_path / "tree"
    run(PROJECT / ".ci/work-tree", tree, cwd=checkout)
    shell("mkdir .build; touch .build/kept stray ignored.o; echo 9 > damaged; touch --date @1000 same", tree)
    shell(f"echo 2 | tee edited added; rm removed; {COMMIT}; git clone --depth 1 file://$PWD ../b", checkout)
    shell("echo uncommitted | tee edited untracked", tmp_path / "b")
    run(PROJECT / ".ci/work-tree", tree, cwd=tmp_path / "b")
    files = {file.name: file.read_text().strip() for file in tree.glob("[a-z]*")}
    assert files == {"same": "1", "damaged": "1", "edited": "2", "added": "2"}
    assert (tree / "same").stat().st_mtime == 1000
    assert (tree / ".build/kept").exists()
    assert run("git", "rev-parse", "HEAD", cwd=tree) == run("git", "rev-parse", "HEAD", cwd=checkout)


@pytest.mark.parametrize(
    ("change", "is_used"),
    [
        ("git tag v1.2.3", True),
        ("git tag v1.2.3; git tag latest; touch built.o", True),
        ("git tag v1.2.30", False),
        ("git tag v1.2.3; echo 2 > edited", False),
        ("git tag v1.2.3; touch New.swift", False),
        (f"git tag v1.2.3; touch new; {COMMIT}", False),
        ("git tag v1.2.3; rm ../corbel", False),
        ("rm -rf .git", False),
    ],
)
def test_installed_programs_serve_only_an_unchanged_checkout_of_their_release(checkout, tmp_path, change, is_used):
    run("install", "/dev/stdin", tmp_path / "corbel", input="#!/bin/sh\necho client: corbel 1.2.3\n")
    shell(change, checkout)
    assert run(PROJECT / "Tools/installed-release", tmp_path, cwd=checkout) == (f"{tmp_path}\n" if is_used else "")
