"""The replay of a log that QEMU has written."""

import json

from corbel_dev.lab.shell import run

from .machine import block_device, create_disk
from .write_log import SECTOR, Replay


def test_replay(tmp_path):
    disk, log, raw = create_disk(tmp_path / "disk.qcow2", 8 * SECTOR), tmp_path / "log", tmp_path / "raw"
    log.touch()
    raw.write_bytes(bytes(8 * SECTOR))
    # Each process appends to the log, and flushes when it ends.
    for commands in [["write -P 1 0 2k"], ["write -P 2 1k 2k", "write -P 3 3k 512"]]:
        options = [word for command in commands for word in ["-c", command]]
        run("qemu-io", "--cache", "writeback", *options, f"json:{json.dumps(block_device(disk, log))}")

    with Replay(raw, log) as replay:

        def sectors() -> str:
            return "".join(map(str, replay.read(0, replay.size)[::SECTOR]))

        replay.advance(len(replay.entries) - 1)
        seen = set()
        for seed in range(1000):
            with replay.power_cut(seed):
                seen.add(sectors())
            assert sectors() == "11110000"
        assert seen == {f"11{a}{b}{c}{d}{e}0" for a in "12" for b in "12" for c in "02" for d in "02" for e in "03"}

        replay.computed = {(0, 2 * SECTOR): "kept", (0, 3 * SECTOR): "outdated"}
        replay.advance(len(replay.entries))
        assert (sectors(), list(replay.computed.values())) == ("11222230", ["kept"])
