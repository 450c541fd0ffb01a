"""Progress as a short list that is redrawn in place. Without a terminal, each step is one line when it ends."""

import shutil
import sys
import threading
import time
from contextlib import contextmanager

SPINNER = "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"
GREEN, RED, DIM, PLAIN = "\x1b[32m", "\x1b[31m", "\x1b[2m", "\x1b[0m"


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
        self._pending = list(titles)
        self._finished: list[str] = []
        self._screen = LiveLines()
        self._detail = ""

    @contextmanager
    def step(self):
        """Shows the next step as running for as long as the block runs."""
        title, start, stop = self._pending.pop(0), time.monotonic(), threading.Event()
        self._detail = ""

        def animate():
            while self._screen.is_terminal and not stop.wait(0.2):
                mark = SPINNER[int(time.monotonic() * 5) % len(SPINNER)]
                self._draw([self._line(mark, title, start)])

        animation = threading.Thread(target=animate, daemon=True)
        animation.start()
        mark, color = "✗", RED
        try:
            yield
            mark, color, self._detail = "✓", GREEN, ""
        finally:
            stop.set()
            animation.join()
            if self._screen.is_terminal:
                self._finished.append(self._line(color + mark + PLAIN, title, start))
                self._draw([])
            else:
                print(self._line(mark, title, start), file=sys.stderr, flush=True)

    def show(self, detail: object):
        """Says what the running step is waiting for."""
        self._detail = "".join(filter(str.isprintable, str(detail).partition("\n")[0]))

    def _line(self, mark: str, title: str, start: float) -> str:
        minutes, seconds = divmod(int(time.monotonic() - start), 60)
        room = shutil.get_terminal_size().columns - 56
        detail = self._detail if len(self._detail) <= room else self._detail[: room - 1] + "…"
        return f"  {mark} {title:43} {minutes}:{seconds:02}  {detail}".rstrip()

    def _draw(self, running: list[str]):
        self._screen.show(self._finished + running + [f"{DIM}  · {title}{PLAIN}" for title in self._pending])
