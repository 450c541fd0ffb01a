"""Clients outside the cluster that keep sending requests to its web application and to its API."""

import http.client
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from .api import API, field, is_ready, name
from .shell import LabError

WEB_PORT = 30080
PROMETHEUS_PORT = 30090
# In seconds.
INTERVAL = 0.2
API_INTERVAL = 0.5
REQUEST_TIMEOUT = 5


def fetch(address: str, port: int = WEB_PORT, path: str = "/") -> str:
    """Returns a page. There is no retry."""
    connection = http.client.HTTPConnection(address, port, timeout=REQUEST_TIMEOUT)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        page = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise LabError(f"{address}:{port}: {error!r}") from None
    finally:
        connection.close()
    if response.status != 200:
        raise LabError(f"{address}:{port}: status {response.status}")
    return page


class Traffic:
    """A context manager. Like a load balancer in front of the cluster, it sends requests through each node that is
    Ready and not cordoned. It learns which nodes those are from the API's virtual IP, and so measures that too."""

    def __init__(self, site: API):
        self.succeeded = 0
        self.failures: list[str] = []
        #: The seconds of `time.monotonic()` in which a request that has failed was under way.
        self.outage: set[int] = set()
        #: The longest time between two responses of the API, in seconds, and when it ended.
        self.longest_api_gap = 0.0
        self.longest_api_gap_end = ""
        #: The addresses of the nodes that get requests, by their names.
        self.nodes: dict[str, str] = {}
        self._site = site
        self._last_response = self._nodes_requested = time.monotonic()
        self._lock = threading.Lock()
        self._stop = threading.Event()
        # API requests overlap, or one that is lost would count as an outage as long as its timeout.
        self._api_requests = ThreadPoolExecutor(max_workers=int(REQUEST_TIMEOUT / API_INTERVAL) + 1)
        steps = [(lambda: self._api_requests.submit(self._list_nodes), API_INTERVAL), (self._request_pages, INTERVAL)]
        self._threads = [threading.Thread(target=self._repeat, args=step, daemon=True) for step in steps]

    def __enter__(self) -> "Traffic":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        for thread in self._threads:
            thread.join()
        self._api_requests.shutdown()
        self._record_api_gap()

    def _repeat(self, step, interval: float):
        while not self._stop.wait(interval):
            step()

    def _list_nodes(self):
        requested = time.monotonic()
        try:
            nodes = self._site.items("/api/v1/nodes", timeout=REQUEST_TIMEOUT)
        except LabError:
            return
        with self._lock:
            self._record_api_gap()
            if requested > self._nodes_requested:
                self._nodes_requested = requested
                self.nodes = {
                    name(node): node["status"]["addresses"][0]["address"]
                    for node in nodes
                    if is_ready(node) and not field(node, "spec", "unschedulable")
                }

    def _record_api_gap(self):
        now = time.monotonic()
        if now - self._last_response > self.longest_api_gap:
            self.longest_api_gap, self.longest_api_gap_end = now - self._last_response, _clock()
        self._last_response = now

    def _request_pages(self):
        nodes = self.nodes
        if not nodes and self.succeeded:
            self._record_failure("no node is Ready and schedulable", time.monotonic())
        for node, address in nodes.items():
            start = time.monotonic()
            try:
                fetch(address)
                self.succeeded += 1
            except LabError as error:
                self._record_failure(f"through {node}: {error}", start)

    def _record_failure(self, message: str, start: float):
        self.failures.append(f"{_clock()} {message}")
        self.outage.update(range(int(start), int(time.monotonic()) + 1))


def _clock() -> str:
    return datetime.now().strftime("%H:%M:%S")
