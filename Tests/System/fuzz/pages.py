"""Opens the pages of the console or the local UI, and posts hostile values to their forms."""

from html.parser import HTMLParser
from random import Random
from urllib.parse import quote, urlencode

from .client import Client, Finding
from .values import MARKUP, TEXTS

BROWSER = [("accept", "text/html"), ("content-type", "application/x-www-form-urlencoded")]


class Page(HTMLParser):
    def __init__(self, client: Client, path: str, form: dict | None = None):
        super().__init__()
        self.path, self.links, self.forms = path, [], []
        _, text = client.send("POST" if form else "GET", path, urlencode(form or {}).encode(), BROWSER)
        if MARKUP in text and "html" in client.response.getheader("content-type", ""):
            raise Finding(f"{path} does not escape a value")
        self.feed(text)

    def handle_starttag(self, tag, attributes):
        found = {name: value or "" for name, value in attributes}
        if tag == "a" and found.get("href", "").startswith("/"):
            self.links.append(found["href"].partition("#")[0])
        elif tag == "form":
            self.forms.append((found.get("method", "").lower() == "post", found.get("action") or self.path, {}))
        elif tag in ("input", "select", "textarea") and "name" in found and self.forms:
            self.forms[-1][2][found["name"]] = found.get("value", "")


def crawl(client: Client, start: str, limit: int) -> list[Page]:
    """Returns up to `limit` pages with different paths, the nearest first."""
    pages, queue, seen = [], [start], {start}
    while queue and len(pages) < limit:
        pages.append(Page(client, queue.pop(0)))
        for link in pages[-1].links:
            if (path := link.partition("?")[0]) not in seen:
                seen.add(path)
                queue.append(link)
    return pages


def submit_forms(client: Client, pages: list[Page], count: int, random: Random):
    forms = list({form[1]: form for page in pages for form in page.forms if form[2]}.values())
    for is_post, action, values in random.choices(forms, k=count):
        values = values | {random.choice(list(values)): random.choice(TEXTS)}
        Page(client, action, values) if is_post else Page(client, f"{action.partition('?')[0]}?{urlencode(values)}")


def mutate_requests(client: Client, paths: list[str], count: int, random: Random):
    """Sends requests in which a segment of the path, a parameter, a header or the body is hostile."""
    for path in random.choices(paths, k=count):
        text, segments, headers, body = random.choice(TEXTS), path.split("/"), [], b""
        match random.randrange(4):
            case 0:
                segments[random.randrange(1, len(segments))] = quote(text)
            case 1:
                names = "limit continue n last ns offset digest page labelSelector resourceVersion timeout"
                segments[-1] += "?" + urlencode({random.choice(names.split()): text})
            case 2:
                name, form = random.choice(
                    [
                        ("range", "bytes={0}-{0}"),
                        ("range", "bytes=-{0}"),
                        ("cookie", "{0}"),
                        ("content-range", "0-{0}"),
                        ("authorization", "Bearer {0}"),
                        ("accept", "{0}"),
                    ]
                )
                headers = [(name, form.format(" ".join(text.splitlines())))]
            case _:
                body, headers = text.encode(), BROWSER[1:]
        client.send(
            random.choice(["POST", "PUT", "PATCH"] if body else ["GET", "GET", "POST"]),
            "/".join(segments),
            body,
            headers,
        )
