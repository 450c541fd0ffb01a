"""A power cut at any moment leaves a disk that boots an intact system or, during an install, still counts as empty."""

import bisect
import contextlib
import hashlib
import itertools
import os
import random
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from corbel_dev.lab.shell import run

from ..support.seed import SEED
from . import histories
from .disk_check import LABEL_SIZE, DiskCheck, Outcome
from .histories import Recording
from .machine import create_disk
from .write_log import Replay

# The test that is recorded, its arguments, and slot orders that its disks have to include: see `Outcome.boots`.
HISTORIES = {
    "install-and-upgrades": (histories.from_nothing, ["bios"], {"", "AAAA", "BBBA", "BBBB", "AAAB"}),
    "rollback": (histories.without_network, [], {"AAAA", "BBBA", "BBAA"}),
}
BOOT_PARTITION = range(1 << 20, 273 << 20)
# For each history.
CHECKS = 1000 // len(HISTORIES)
BOOTS = int(os.environ.get("POWER_CUT_BOOTS") or 30) // len(HISTORIES)


class Cut(NamedTuple):
    # How many entries of the log precede it, and what decides the fate of the unflushed writes.
    position: int
    seed: int


@pytest.mark.parametrize("history", HISTORIES)
def test_power_cuts(site, history):
    function, arguments, expected = HISTORIES[history]
    recording = site.once(function, *arguments)
    site.summary.append(f"SEED={SEED} has chosen the power cuts of {history}")
    chance = random.Random(SEED)
    outcomes = check(recording, choose_cuts(recording, chance))
    assert {outcome.boots for outcome in outcomes} >= expected
    site.summary.append(f"{history}: checked {CHECKS} disks after power cuts, with {len(outcomes)} different outcomes")

    with replaying(recording) as disk:
        for number, (cut, outcome) in enumerate(choose_boots(outcomes, chance)):
            disk.advance(cut.position)
            with disk.power_cut(cut.seed), naming(cut, recording):
                boot(site, f"{history}-{number}", disk, recording, outcome)
    site.summary.append(f"{history}: booted {BOOTS} of them")


def choose_cuts(recording: Recording, chance: random.Random) -> list[Cut]:
    """Returns cuts that each follow a write. Partitions, labels and partition tables get the same share of them: the
    few writes that decide what boots would be lost among the others."""
    with replaying(recording) as disk:
        disk.advance(len(disk.entries))
        disk.flush()
        # This shows that the log is complete, and that it is read correctly.
        run("qemu-img", "compare", "-f", "raw", disk.path, recording.last)
        partitions = DiskCheck(disk).partitions()
    assert any(map(all, itertools.pairwise(disk.entries))), "each write was flushed: the disk has no cache"
    bounds = sorted(
        [part.stop for part in partitions.values()]
        + [partitions[f"CORBEL_{slot}"].stop - 2 * LABEL_SIZE for slot in "AB"]
    )
    areas = defaultdict(list)
    for position, entry in enumerate(disk.entries, start=1):
        if entry:
            areas[bisect.bisect(bounds, entry.offset)].append(position)
    turns = [itertools.cycle(chance.sample(positions, len(positions))) for positions in areas.values()]
    return sorted(Cut(next(turns[number % len(turns)]), chance.getrandbits(32)) for number in range(CHECKS))


def check(recording: Recording, cuts: list[Cut]) -> dict[Outcome, list[Cut]]:
    outcomes = defaultdict(list)
    with replaying(recording) as disk:
        checker, is_installed = DiskCheck(disk), False
        for cut in cuts:
            disk.advance(cut.position)
            is_installed |= checker.has_mbr()
            with disk.power_cut(cut.seed), naming(cut, recording):
                outcome = checker.outcome()
                assert outcome.boots or not is_installed, "an installed disk counts as empty"
            outcomes[outcome].append(cut)
    return outcomes


def choose_boots(outcomes: dict[Outcome, list[Cut]], chance: random.Random) -> list[tuple[Cut, Outcome]]:
    """Returns cuts with as many different outcomes as possible."""
    groups = [[(cut, outcome) for cut in chance.sample(cuts, len(cuts))] for outcome, cuts in outcomes.items()]
    chance.shuffle(groups)
    return sorted([pair for turn in itertools.zip_longest(*groups) for pair in turn if pair][:BOOTS])


def boot(site, name: str, disk: Replay, recording: Recording, outcome: Outcome):
    """The hub is out of reach, since the link of the recorded host is closed."""
    with site.machine(name) as machine:
        machine.disks = [create_disk(machine.directory / "disk.qcow2", disk.size, disk.path)]
        machine.cds = [recording.user_data] if outcome.boots else [site.installer(), recording.user_data]
        machine.power_on()
        if outcome.boots:
            machine.wait("the agent has started", machine.agent_starts)
            assert machine.slots() == machine.agent_starts() == outcome.boots[0]
            assert machine.warnings() == []
        else:
            assert machine.wait_for_text(f"Installing on|{histories.INSTALLER_OUTCOME}") == "Installing on"


@contextlib.contextmanager
def replaying(recording: Recording) -> Iterator[Replay]:
    """After a failure, the file stays as the power cut has left it."""
    path = recording.log.with_name("replay.raw")
    run("cp", "--sparse=always", recording.first, path)
    with Replay(path, recording.log) as disk:
        yield disk
    path.unlink()


@contextlib.contextmanager
def naming(cut: Cut, recording: Recording):
    try:
        yield
    except Exception as error:
        error.add_note(f"After {cut} in {recording.log}. The disk is replay.raw beside it.")
        raise


def test_boot_loader_update(site):
    """The first upgrade replaces the installer's GRUB. A cut after any write to its partition leaves a whole one."""
    recording, chance, seen = site.once(histories.from_nothing, "uefi"), random.Random(SEED), []
    with replaying(recording) as disk:
        for position, entry in enumerate(disk.entries, start=1):
            if not entry or entry.offset not in BOOT_PARTITION:
                continue
            disk.advance(position)
            for _ in range(3 if DiskCheck(disk).has_mbr() else 0):
                cut = Cut(position, chance.getrandbits(32))
                with disk.power_cut(cut.seed), naming(cut, recording):
                    loader = subprocess.check_output(["mtype", "-i", f"{disk.path}@@1M", "::/EFI/BOOT/BOOTX64.EFI"])
                    seen.append(hashlib.sha256(loader).hexdigest())
    assert set(seen) == {seen[0], seen[-1]} and seen[0] != seen[-1]
    site.summary.append(f"checked the boot loader after {len(seen)} power cuts")
