"""A client in the site's network, which knows only the LoadBalancer addresses of Traefik and of the DNS."""

import os
import socket
import struct
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

from corbel_dev.lab.shell import LabError
from corbel_dev.lab.traffic import INTERVAL, REQUEST_TIMEOUT, fetch

from .. import checks
from ..scenario import Scenario

WEB_ADDRESS = "192.0.2.100"
DNS_ADDRESS = "192.0.2.101"
NAME = "web.web.svc.cluster.local"
# As often as the C library sends a query: UDP, unlike TCP, does not repeat a lost packet.
DNS_ATTEMPTS = 2


def request_page():
    fetch(WEB_ADDRESS, 80)


def resolve_name():
    """Raises a LabError unless the cluster's DNS has an address for NAME (RFC 1035, section 4.1)."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in NAME.split("."))
    query = os.urandom(2) + struct.pack("!5H", 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
    for _ in range(DNS_ATTEMPTS):
        with socket.socket(type=socket.SOCK_DGRAM) as client, suppress(OSError):
            client.settimeout(REQUEST_TIMEOUT / DNS_ATTEMPTS)
            client.connect((DNS_ADDRESS, 53))
            client.send(query)
            _, flags, _, records = struct.unpack_from("!4H", client.recv(512))
            if not records:
                raise LabError(f"{NAME} has no address: response code {flags & 0xF}")
            return
    raise LabError(f"{DNS_ADDRESS}:53 does not respond")


@contextmanager
def served(test: Scenario):
    """Expects that no request and no query fails while the block runs."""
    with _repeating(test, "request to the web application", request_page), _repeating(test, "DNS query", resolve_name):
        yield


@contextmanager
def _repeating(test: Scenario, what: str, request: Callable[[], None]):
    durations, failures = [], []

    def attempt():
        clock, start = time.strftime("%H:%M:%S"), time.monotonic()
        try:
            request()
            durations.append(time.monotonic() - start)
        except Exception as error:
            failures.append(f"{clock} {error}")

    # Requests overlap, or an outage would count as one failure for each timeout.
    with ThreadPoolExecutor(int(REQUEST_TIMEOUT / INTERVAL) + 1) as requests:
        with checks.sampling(lambda: requests.submit(attempt), INTERVAL):
            yield
    summary = f"{len(failures)} of {len(failures) + len(durations)} failed, slowest {max(durations, default=0):.1f} s"
    examples = failures[:: len(failures) // 20 + 1]
    test.check(f"no {what} fails", bool(durations) and not failures, "\n".join([summary, *examples]))
