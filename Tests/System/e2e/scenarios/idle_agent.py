"""The agent of a registered host without a cluster stays within its limit of memory. It needs a release build."""

import os
import re
import time

from ..scenario import Scenario
from .local_ui import agent

ON_REQUEST = IS_SMALL = True
# Of anonymous memory. The rest is code and constants, which the kernel drops when it needs the room.
LIMIT_MB = 15
# After a minute, the agent releases the pages that only its start needs. Its periodic work then maps some again.
SETTLING_SECONDS = 150


def blocker() -> str:
    return "needs a release build in `CORBEL_AGENT`" if "debug" in os.environ.get("CORBEL_AGENT", "debug") else ""


def run(test: Scenario):
    test.require("the agent is a release build", not blocker(), blocker())
    host = test.lab.add_host()
    test.expect("the host registers", lambda: (len(hosts := test.lab.registered_hosts()) == 1, hosts))
    time.sleep(SETTLING_SECONDS)
    status = host.run("cat", f"/proc/{agent(host)}/status")
    resident, anonymous = (int(re.search(rf"{key}:\s+(\d+)", status)[1]) / 1024 for key in ["VmRSS", "RssAnon"])
    test.check(
        f"the idle agent uses at most {LIMIT_MB} MB of anonymous memory",
        anonymous <= LIMIT_MB,
        f"{anonymous:.1f} MB anonymous, {resident:.1f} MB resident",
    )
