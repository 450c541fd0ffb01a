"""PostgreSQL on a volume, and a client that keeps a ledger of the writes that it has acknowledged."""

import itertools
import time
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab.shell import run

from .. import checks
from ..scenario import Scenario
from . import images

IMAGE = "corbel.dev/lab/postgresql:15"
CLAIM = "default/data-postgresql-0"
PORT = 30432
#: For a layer. Hosts get only the images of their revision from the hub.
VALUES = f"pack:\n  content: {{images: [image: '{IMAGE}']}}\n"


def root() -> Path:
    return images.root("postgresql", ["postgresql-15"])


def image() -> Path:
    """Returns the image as an OCI layout."""
    return images.layout(IMAGE, root(), [])


class Database:
    def __init__(self, test: Scenario):
        self._test = test
        self._numbers = itertools.count()
        #: The time of each acknowledged write, by its number.
        self._ledger: dict[int, float] = {}

    def start(self):
        self._test.lab.site.kubectl("apply", "-f", Path(__file__).with_name("postgresql.yaml"))
        create = "CREATE TABLE IF NOT EXISTS sales (number int PRIMARY KEY)"
        self._test.expect("PostgreSQL runs on a volume", lambda: (True, self._query(create)), 600)

    def host(self) -> str:
        return self._test.lab.site.get("/api/v1/namespaces/default/pods/postgresql-0")["spec"]["nodeName"]

    @contextmanager
    def writing(self):
        """Writes while the block runs, and expects that every write so far has lasted."""
        first = len(self._ledger)
        with checks.sampling(self._write, 0.5):
            self._expect_write()
            yield
            self._expect_write()
        lost = self._ledger.keys() - self._rows()
        times = list(self._ledger.values())[first:]
        gap = max(later - earlier for earlier, later in itertools.pairwise(times))
        seen = sorted(lost) or f"{len(self._ledger)} so far; the longest pause was {gap:.0f} s"
        self._test.check("no acknowledged write is lost", not lost, seen)

    def expect_rows_from(self, start: float, end: float):
        """Expects the data of a backup that has run between two `time.monotonic()`, and continues from it."""
        self._test.expect("PostgreSQL runs", lambda: (True, f"{len(self._rows())} rows"), 600)
        rows = self._rows()
        earlier = {number for number, at in self._ledger.items() if at < start}
        later = {number for number, at in self._ledger.items() if at > end + 1}
        self._test.check("it has each row from before the backup", bool(earlier) and earlier <= rows, len(earlier))
        self._test.check("it has no row from after the backup", not later & rows, f"of {len(later)}")
        self._ledger = {number: at for number, at in self._ledger.items() if number in rows}

    def _rows(self) -> set[int]:
        return set(map(int, self._query("SELECT number FROM sales").split()))

    def _expect_write(self):
        count = len(self._ledger)
        self._test.expect("PostgreSQL takes writes", lambda: (len(self._ledger) > count + 1, ""), 600)

    def _write(self):
        number = next(self._numbers)
        self._query(f"INSERT INTO sales VALUES ({number})")
        self._ledger[number] = time.monotonic()

    def _query(self, statement: str) -> str:
        addresses = ",".join(host.address for host in self._test.lab.hosts.values() if host.has_power)
        server = f"host={addresses} port={PORT} user=postgres connect_timeout=2 sslmode=disable"
        client = ["chroot", root(), "/usr/lib/postgresql/15/bin/psql", "--no-psqlrc", "--tuples-only"]
        return run(*client, "--command", statement, server, timeout=20)
