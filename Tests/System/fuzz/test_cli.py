"""Runs the CLI's commands against a hostile hub; see docs/development/fuzzing.md."""

import itertools
import os
import subprocess
from pathlib import Path
from random import Random

from corbel_dev.lab.api import kubectl

from ..browser.fleet import PROJECT, Fleet, Shop
from ..support.hub import program
from ..support.seed import SEED
from .proxy import ESCAPE, Proxy
from .test_hub_api import populate

COMMANDS = """
    get edgeclusters; describe edgecluster bremen; explain depot; explain kiel; plan bremen; cluster list;
    cluster check; cluster history bremen; cluster export bremen; rollout status kiel --timeout 1s; host list -o wide;
    host recovery-key kiel-1; snapshot list; alert list; token list; profile list; pack list; image list;
    installer list; tenant list; project list; user list; role list; api-key list; session list; hub status;
    hub storage; hub backups; audit search; version
"""


def test_cli_survives_a_hostile_hub(tmp_path: Path):
    hub = Fleet(tmp_path).start()
    try:
        populate(hub)
        Shop(hub, "kiel", "rolling", 2).open()
        pki = hub.data / "pki"
        with Proxy(("127.0.0.1", 0), ("127.0.0.1", hub.port), pki, pki / "admin.pem", Random(SEED)).running() as proxy:
            kubeconfig = tmp_path / "hostile.kubeconfig"
            kubeconfig.write_text(hub.kubeconfig.read_text().replace(f":{hub.port}", f":{proxy.server_port}"))
            kubectl(kubeconfig, "config", "set-context", "--current", f"--namespace={PROJECT}")
            failures = attack(proxy, kubeconfig, int(os.environ.get("REQUESTS") or 100_000) // 30)
    finally:
        hub.kill()
    assert not failures, f"SEED={SEED}\n" + "\n\n".join(failures)


def attack(proxy: Proxy, kubeconfig: Path, runs: int) -> list[str]:
    """Returns how each command has first failed. An error message is no failure."""
    failures = {}
    for command in itertools.islice(itertools.cycle(COMMANDS.split(";")), runs):
        if command in failures:
            continue
        before = proxy.responses
        proxy.changes.clear()
        words = ["timeout", "60", program(), *command.split(), "--kubeconfig", kubeconfig]
        result = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        output = result.stdout.decode(errors="replace")
        if result.returncode not in (0, 1, 2) or ESCAPE in output or proxy.responses == before:
            seen = output[max(output.find("Fatal error"), output.find("*** Signal"), output.find(ESCAPE), 0) :][:2000]
            failures[command] = f"corbel {command.strip()}: status {result.returncode}\n{seen!r}\n{list(proxy.changes)}"
    print(f"{runs} commands got {proxy.responses} responses")
    return list(failures.values())
