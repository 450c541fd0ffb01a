"""How long the lab waits."""

import itertools
from types import SimpleNamespace

import pytest

from corbel_dev.lab import lab


@pytest.mark.parametrize(("messages", "finishes"), [(range(100), True), ("a", False), ("ab", False)])
def test_only_a_new_message_counts_as_progress(monkeypatch, messages, finishes):
    slept = []
    monkeypatch.setattr(lab, "time", SimpleNamespace(monotonic=lambda: sum(slept), sleep=slept.append))
    seen = itertools.cycle(messages)
    holds, _ = lab.wait_until(lambda: (sum(slept) >= 50, next(seen)), 10, since_progress=True)
    assert holds == finishes
