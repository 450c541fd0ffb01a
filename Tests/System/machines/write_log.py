"""Replays a log of QEMU's `blklogwrites`, whose format is that of Linux's dm-log-writes, with power cuts."""

import contextlib
import os
import random
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

SECTOR = 512
MAGIC = 0x6A736677736872
FLUSH = 1


@dataclass(frozen=True)
class Write:
    # The place on the disk in bytes, and the offset of the data in the log.
    offset: int
    size: int
    source: int


def read_log(path: Path) -> list[Write | None]:
    """Returns the writes in the order of their completion, and `None` for each flush."""
    entries = []
    with open(path, "rb") as log:
        magic, version, count, sector_size = struct.unpack_from("<QQQI", log.read(SECTOR))
        assert (magic, version, sector_size) == (MAGIC, 1, SECTOR), f"{path} is not a log of writes"
        for _ in range(count):
            sector, sectors, flags = struct.unpack_from("<QQQ", log.read(SECTOR))
            assert flags in (0, FLUSH), f"{path} has an entry with the flags {flags}"
            entries.append(None if flags else Write(sector * SECTOR, sectors * SECTOR, log.tell()))
            log.seek(sectors * SECTOR, os.SEEK_CUR)
    return entries


def surviving(writes: list[Write], chance: random.Random) -> Iterator[Write]:
    """Returns what a power cut leaves of writes that were not flushed: of each all, nothing, or some of its sectors."""
    for write in writes:
        sectors = write.size // SECTOR
        tears = chance.sample(range(1, sectors), min(sectors - 1, chance.choice([0, 0, 1, 7])))
        bounds = [SECTOR * bound for bound in [0, *sorted(tears), sectors]]
        for start, end in zip(bounds, bounds[1:]):
            if chance.random() < 0.5:
                yield Write(write.offset + start, end - start, write.source + start)


class Replay(contextlib.AbstractContextManager):
    """A raw disk that moves forward through a log. Outside of `power_cut`, it has exactly the flushed writes."""

    def __init__(self, disk: Path, log: Path):
        self.path = disk
        self.size = disk.stat().st_size
        self.entries = read_log(log)
        # What the caller has computed from ranges of the disk, by offset and size. A write removes what it outdates.
        self.computed: dict[tuple[int, int], object] = {}
        self._disk, self._log = os.open(disk, os.O_RDWR), os.open(log, os.O_RDONLY)
        self._position = 0
        self._unflushed: list[Write] = []

    def __exit__(self, *_):
        os.close(self._disk)
        os.close(self._log)

    def read(self, offset: int, size: int) -> bytes:
        return os.pread(self._disk, size, offset)

    def write(self, offset: int, data: bytes):
        os.pwrite(self._disk, data, offset)
        for start, size in list(self.computed):
            if start < offset + len(data) and offset < start + size:
                del self.computed[start, size]

    def advance(self, position: int):
        """Continues until this number of entries has been replayed."""
        assert position >= self._position
        for entry in self.entries[self._position : position]:
            if entry:
                self._unflushed.append(entry)
            else:
                self.flush()
        self._position = position

    def flush(self):
        for write in self._unflushed:
            self._apply(write)
        self._unflushed = []

    @contextlib.contextmanager
    def power_cut(self, seed: int):
        """Within the block, the disk is as a power cut may leave it now."""
        previous = []
        for write in surviving(self._unflushed, random.Random(seed)):
            previous.append((write.offset, self.read(write.offset, write.size)))
            self._apply(write)
        yield
        for offset, data in reversed(previous):
            self.write(offset, data)

    def _apply(self, write: Write):
        self.write(write.offset, os.pread(self._log, write.size, write.source))
