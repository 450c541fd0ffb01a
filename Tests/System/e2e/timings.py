"""Where the time of a scenario has gone, according to the journals of its hosts."""

import re
from datetime import datetime

#: The seconds that a step has taken, and its name.
Step = tuple[float, str]

# Its own steps are logged too.
COMPOSITE = {"runSteps"}


def longest(steps: list[Step]) -> str:
    """Returns the ten longest steps, one in each line."""
    return "".join(f"\n{seconds:15.0f} s  {name}" for seconds, name in sorted(steps, reverse=True)[:10])


def agent_steps(journal: str) -> list[Step]:
    found = re.findall(r'a step has ended host=(\S+) seconds=(\d+) step="?([^"\n]*)', journal)
    return [(int(seconds), f"{host}: {step}") for host, seconds, step in found if step not in COMPOSITE]


def stops(journal: str, program: str) -> list[Step]:
    """Returns each time that kubelet has stopped a container of this name, as `exited` or `killed`."""
    found = []
    for container in re.findall(rf"Name:{program},.* returns container id \W+(\w+)", journal):
        start = re.search(rf"^(\S+) .*Stop container \W+{container}", journal, re.MULTILINE)
        end = re.search(rf"^(\S+) .*cri-containerd-{container}.scope: (Deactivated|Failed)", journal, re.MULTILINE)
        if start and end:
            seconds = (datetime.fromisoformat(end[1]) - datetime.fromisoformat(start[1])).total_seconds()
            # In a shutdown, kubelet leaves to systemd what has outlasted the grace period.
            is_killed = re.search(
                rf"Kill container \W+{container}|System is rebooting", journal[start.end() : end.end()]
            )
            found.append((seconds, "killed" if is_killed else "exited"))
    return found
