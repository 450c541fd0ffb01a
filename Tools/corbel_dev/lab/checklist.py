"""Progress as a numbered list that is redrawn in place, or without a terminal, as one line after another."""

import shutil
import sys
import textwrap
import threading
import time
from contextlib import contextmanager

SPINNER = "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"
GREEN, RED, DIM, PLAIN = "\x1b[32m", "\x1b[31m", "\x1b[2m", "\x1b[0m"
DONE = "✓", GREEN
FAILED = "✗", RED
# Seconds between two lines about a running step, without a terminal.
REPORT_INTERVAL = 30


class LiveLines:
    """The last lines of a terminal, which each `show` replaces."""

    def __init__(self):
        self.is_terminal = sys.stderr.isatty()
        self._count = 0

    def show(self, lines: list[str]):
        up = f"\x1b[{self._count}A" if self._count else ""
        # Wrapping is off meanwhile, so that each line takes one row.
        sys.stderr.write(f"\r{up}\x1b[?7l" + "".join(f"{line}\x1b[K\n" for line in lines) + "\x1b[J\x1b[?7h")
        sys.stderr.flush()
        self._count = len(lines)


class Checklist:
    def __init__(self, titles: list[str]):
        self._pending = [f"{number}/{len(titles)} {title}" for number, title in enumerate(titles, 1)]
        self._width = max(map(len, self._pending))
        self._screen = LiveLines()
        self._detail = ""

    @contextmanager
    def step(self):
        """Shows the next step as running for as long as the block runs."""
        title = self._pending.pop(0)
        start = time.monotonic()
        stop = threading.Event()
        self._detail = ""

        def animate():
            while not stop.wait(0.2):
                mark = SPINNER[int(time.monotonic() * 5) % len(SPINNER)]
                # A line of its own, since what a host waits for is a whole sentence.
                detail = textwrap.shorten(self._detail, max(shutil.get_terminal_size().columns - 9, 9), placeholder="…")
                pending = [f"{DIM}  · {other}{PLAIN}" for other in self._pending]
                self._screen.show([self._line(mark, title, start), f"        {detail}", *pending])

        def report():
            while not stop.wait(REPORT_INTERVAL):
                self.note(f"{self._line('…', title, start)}  {self._detail}")

        progress = threading.Thread(target=animate if self._screen.is_terminal else report, daemon=True)
        progress.start()
        mark, color = FAILED
        try:
            yield
            mark, color = DONE
        finally:
            stop.set()
            progress.join()
            self.note(self._line(color + mark + PLAIN if self._screen.is_terminal else mark, title, start))

    def show(self, detail: object):
        """Says what the running step is waiting for."""
        self._detail = "".join(filter(str.isprintable, str(detail).partition("\n")[0]))

    def note(self, text: str):
        """Prints text that stays above the remaining steps."""
        if self._screen.is_terminal:
            self._screen.show([])
        print(text, file=sys.stderr, flush=True)

    def _line(self, mark: str, title: str, start: float) -> str:
        minutes, seconds = divmod(int(time.monotonic() - start), 60)
        return f"  {mark} {title:{self._width}}  {minutes:2}:{seconds:02}"
