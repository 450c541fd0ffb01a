"""The agent's ports get hostile requests and random bytes, its hub turns hostile, and systemd ends a hang."""

import re
import socket
import ssl
from contextlib import suppress
from random import Random

from corbel_dev.lab.host import Host
from corbel_dev.lab.network import HUB_ADDRESS

from ...fuzz import pages
from ...fuzz.client import Client
from ...fuzz.proxy import Proxy
from ...support.seed import SEED
from .. import checks
from ..scenario import Scenario
from .local_ui import PASSWORD, agent
from .local_ui import PORT as LOCAL_UI

IS_SMALL = True
CONTENT, METRICS, RELAY = 7444, 7446, 7447
SIGN_IN = "/host/sign-in"
REQUESTS = 1000


def run(test: Scenario):
    [host] = test.provision(1)
    before, random = agent(host), Random(SEED)
    test.say(f"SEED={SEED} repeats these requests")
    blob = min(host.path("/var/lib/corbel/content").glob("blobs/*/[0-9a-f]*"), key=lambda file: file.stat().st_size)
    paths = [f"/v2/{blob.parent.name}/content/blobs/sha256:{blob.name}", "/v2/images/a/manifests/1", "/v2/", "/metrics"]
    peer = tls()
    peer.load_cert_chain(*(host.path(f"/var/lib/corbel/identity/host.{part}") for part in ["pem", "key"]))
    for port, context in [(CONTENT, peer), (CONTENT, tls()), (METRICS, None)]:
        pages.mutate_requests(client := Client(host.address, port, context), paths, REQUESTS, random)
        test.say(f"port {port} responds with {dict(client.statuses)}")
    attack_local_ui(test, host, random)
    for port in random.choices([LOCAL_UI, CONTENT, METRICS, RELAY], k=REQUESTS):
        with socket.create_connection((host.address, port), timeout=30) as connection, suppress(ConnectionError):
            connection.sendall(
                random.choice([b"", b"\x16\x03\x01", b"GET /"]) + random.randbytes(random.randrange(9000))
            )
    test.check("the agent has not restarted", agent(host) == before)
    peak = int(host.run("awk", "/VmHWM/ {print $2}", f"/proc/{before}/status")) // 1000
    test.check("it has stayed below 500 MB", peak < 500, f"{peak} MB")
    expect_watchdog(test, host)
    checks.expect_web(test, [host])
    attack_as_hub(test, host, random)


def attack_as_hub(test: Scenario, host: Host, random: Random):
    """A hub may ruin the cluster, so this comes last. The agent reads everything again after each start."""
    hub = test.lab.hub
    hub.stop()
    hub.port += 1
    hub.start()
    identity = host.path("/var/lib/corbel/identity/host.pem")
    proxy = Proxy((HUB_ADDRESS, hub.port - 1), (HUB_ADDRESS, hub.port), hub.data / "pki", identity, random)
    with proxy.running():
        for _ in range(15):
            host.run("systemctl", "restart", "corbel-agent")
            wanted = proxy.responses + 12
            test.expect("the agent keeps calling a hostile hub", lambda: (proxy.responses >= wanted, proxy.responses))
    traps = re.findall(r".*(?:Fatal error|\*\*\* Signal|status=\d+/(?:ILL|SEGV|TRAP)).*", host.run("journalctl", "-b"))
    test.check("it has not crashed", not traps, traps or "")


def tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def attack_local_ui(test: Scenario, host: Host, random: Random):
    """Attacks as a stranger, and as a user who is no administrator. An administrator may stop the host anyway."""
    host.run("sh", "-c", "useradd bob && chpasswd", input=f"bob:{PASSWORD}")
    stranger, user = (Client(host.address, LOCAL_UI, tls()) for _ in range(2))
    pages.Page(user, SIGN_IN, {"user": "bob", "password": PASSWORD})
    start = user.response.getheader("location")
    user.headers.append(("cookie", user.response.getheader("set-cookie").partition(";")[0]))
    for client, found in [(user, pages.crawl(user, start, 50)), (stranger, pages.crawl(stranger, SIGN_IN, 1))]:
        pages.submit_forms(client, found, REQUESTS // 4, random)
        pages.mutate_requests(client, [page.path for page in found], REQUESTS // 4, random)
        test.say(f"{len(found)} pages of the local UI respond with {dict(client.statuses)}")


def expect_watchdog(test: Scenario, host: Host):
    host.run(
        "install",
        "-D",
        "/dev/stdin",
        "/run/systemd/system/corbel-agent.service.d/watchdog.conf",
        input="[Service]\nWatchdogSec=20\n",
    )
    host.run("sh", "-c", "systemctl daemon-reload && systemctl restart corbel-agent")
    before, messages = agent(host), set()

    def is_fed():
        messages.add(host.run("systemctl", "show", "--property=WatchdogTimestampMonotonic", "corbel-agent"))
        return len(messages) > 3 and agent(host) == before, ""

    test.expect("the agent feeds systemd's watchdog", is_fed)
    host.run("sh", "-c", f"kill -STOP {before}")
    test.expect("systemd replaces an agent that hangs", lambda: (agent(host) not in (before, "0"), ""))
