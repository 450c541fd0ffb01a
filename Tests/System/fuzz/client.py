"""Requests to a server under attack. A server that does not respond is a finding."""

import http.client
import json
import ssl
from collections import Counter, deque
from contextlib import suppress

# The time after which a response counts as a hang. A debug build on a busy machine needs a fraction of it.
HANG_SECONDS = 90


class Finding(Exception):
    """A crash, a hang or a leak."""


class Client:
    def __init__(self, host: str, port: int, tls: ssl.SSLContext | None, headers=()):
        self.headers = list(headers)
        self.statuses = Counter()
        #: The latest accepted writes, one of which has probably caused a later crash.
        self.accepted = deque(maxlen=8)
        self.response: http.client.HTTPResponse | None = None
        self._connection = (
            http.client.HTTPSConnection(host, port, context=tls, timeout=HANG_SECONDS)
            if tls
            else http.client.HTTPConnection(host, port, timeout=HANG_SECONDS)
        )

    def send(self, method: str, path: str, body: bytes = b"", headers=(), label: str = "") -> tuple[int, str]:
        """Returns the status and the body; the status is 0 if the server has closed the connection."""
        what = f"{method} {path[:200]} {label[:300] or body[:300]}"
        try:
            status, text = self._exchange(method, path, body, headers)
            # The server may have closed the connection because of the previous request.
            if not status:
                status, text = self._exchange(method, path, body, headers)
        except (ConnectionRefusedError, TimeoutError) as error:
            raise Finding("\n  ".join([f"{error}: {what}", "after:", *self.accepted])) from None
        self.statuses[status] += 1
        if method != "GET" and status < 400:
            self.accepted.append(what)
        return status, text

    def get(self, path: str) -> dict:
        status, text = self.send("GET", path)
        if status != 200:
            raise Finding(f"GET {path}: {status} {text[:300]}")
        return json.loads(text)

    def _exchange(self, method: str, path: str, body: bytes, headers) -> tuple[int, str]:
        connection = self._connection
        with suppress(BrokenPipeError, ConnectionResetError, ssl.SSLError, http.client.HTTPException):
            connection.putrequest(method, path)
            for name, value in [*self.headers, *headers, ("content-length", str(len(body)))]:
                connection.putheader(name, value.encode())
            connection.endheaders(body)
            self.response = connection.getresponse()
            if self.response.getheader("content-type") == "text/event-stream":
                connection.close()
                return self.response.status, ""
            return self.response.status, self.response.read().decode(errors="replace")
        connection.close()
        return 0, ""
