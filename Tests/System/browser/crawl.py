"""Follows the console's links to one page of each kind, so that a new page is tested as soon as another links to it."""

import re
from collections import deque
from collections.abc import Iterator

from .console import Console

# The segments of a path that name an object, and what stands for them in the kind of a page.
NAMES = {
    r"^/(cluster|update|host|profile|pack)s/[^/]+/[^/]+": r"/\1",
    r"/receivers/[^/]+/[^/]+": "/receiver",
    r"/registries/[^/]+/[^/]+": "/registry",
    r"^/registration/tokens/[^/]+/[^/]+/": "/registration/token/",
    r"^(/registration/(tokens|user-data|by-id))/[^/]+$": r"\1",
    r"/(pool|user|team|project|api-key|tenant)s/[^/]+/": r"/\1/",
    r"/(replace|pair)/[^/]+$": r"/\1",
    r"/workloads/(layer|namespace)s/[^/]+": r"/\1",
    r"/alerts/[^/]+/cause$": "/cause",
}
NOT_PAGES = re.compile(r"/export$|/download$|/installers/|/session/oidc|^/docs/")
LINKS = """
    return [...document.links].filter(link => link.origin === location.origin).map(link => link.pathname + link.search)
"""


def kind_of(address: str) -> str:
    """Returns what pages that differ only in their object or their query have in common, such as `host-labels`."""
    path = address.partition("?")[0]
    for pattern, replacement in NAMES.items():
        path = re.sub(pattern, replacement, path)
    return path.strip("/").replace("/", "-") or "fleet"


def crawl(console: Console, start: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yields the name and the address of each page while the browser shows it. `start` has the first ones, by name."""
    queue, seen = deque(start.items()), set(start)
    while queue:
        name, address = queue.popleft()
        console.open(address)
        if console.http_status != 200:
            console.findings.append(f"{address} has the status {console.http_status}: {console.texts('main')}")
        for link in console.script(LINKS):
            if (kind := kind_of(link)) not in seen and not NOT_PAGES.search(link.partition("?")[0]):
                seen.add(kind)
                queue.append((kind, link))
        yield name, address
