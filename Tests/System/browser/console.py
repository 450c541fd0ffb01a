"""The console as a user drives it: by the labels and texts that are on the screen."""

import base64
import os
import re
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.support.select import Select

from .fleet import PASSWORD

#: In seconds. Only a failure reaches it.
TIMEOUT = 30
WIDE, NARROW = 1360, 390
SCREENSHOTS = os.environ.get("SCREENSHOTS")
# Chromium also logs a refused form, a hub that a test has stopped, the journal of a host that has no agent, and how
# noVNC tests for H.264.
EXPECTED_LOG = re.compile(
    r"Failed to load resource: (the server responded with a status of 4|net::ERR_)"
    r"|/journal\?.* status of 503|A VideoFrame was garbage collected"
)


class Console:
    """Headless Chromium. It accepts any certificate, since no browser knows the hub's CA."""

    def __init__(self, downloads: Path):
        options = webdriver.ChromeOptions()
        for argument in [
            "--headless=new",
            "--no-sandbox",
            "--disable-dev-shm-usage",
            "--disable-gpu",
            "--hide-scrollbars",
            "--ignore-certificate-errors",
        ]:
            options.add_argument(argument)
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        self.driver = webdriver.Chrome(options=options, service=webdriver.ChromeService("/usr/bin/chromedriver"))
        self.downloads = downloads
        #: The hub's address.
        self.url = ""
        #: What `inspect` has found. It fails the test at its end, so that the remaining steps still run.
        self.findings: list[str] = []
        self._cdp("Page.addScriptToEvaluateOnNewDocument", source=Path(__file__).with_name("page.js").read_text())
        self._cdp("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))
        self.emulate("light", WIDE)

    # Reading

    def script(self, text: str, *arguments):
        return self.driver.execute_script(text, *arguments)

    def text(self, within: str = "") -> str:
        """Returns the visible text of the page, or of the card or table row with a title, in a single line."""
        return self.script(
            "return test.words((arguments[0] ? test.part(arguments[0]) : document.body)?.innerText ?? '')", within
        )

    def texts(self, selector: str) -> list[str]:
        return self.script(
            "return [...document.querySelectorAll(arguments[0])].map(part => test.words(part.textContent))", selector
        )

    @property
    def path(self) -> str:
        return self.driver.current_url.removeprefix(self.url)

    @property
    def status(self) -> str:
        """The badge beside the page's title."""
        return "".join(self.texts(".page-title > .badge"))

    @property
    def http_status(self) -> int:
        return self.script("return performance.getEntriesByType('navigation')[0].responseStatus")

    @property
    def user(self) -> str:
        return "".join(self.texts(".menu.user summary strong"))

    def offers(self, label: str, within: str = "") -> bool:
        return self.script("return test.controls(...arguments).length > 0", label, within)

    def value(self, label: str) -> str:
        return self.field(label).get_property("value")

    def errors(self) -> list[str]:
        """Returns the new script errors, violations of the content security policy and server errors."""
        messages = [entry["message"] for entry in self.driver.get_log("browser")]
        return [message for message in messages if not EXPECTED_LOG.search(message)]

    # Waiting

    def wait(self, what: str, condition, seconds: float = TIMEOUT):
        """Returns the first true result of `condition`, and otherwise fails with the text of the page."""
        start, failure = time.monotonic(), ""
        while (waited := time.monotonic() - start) < seconds:
            try:
                if result := condition():
                    return result
            except WebDriverException as error:  # The page was replaced while it was read.
                failure = f" ({error.msg})"
            # Long waits leave the processor to the hub and the hosts.
            time.sleep(min(0.02 + waited / 10, 2))
        raise AssertionError(f"not within {seconds} s: {what}{failure}\n{self.path} says: {self.text()}")

    def see(self, text: str, within: str = "", seconds: float = TIMEOUT):
        """Waits for a text, without reloading the page."""
        self.wait(f'"{text}" is in {within or "the page"}', lambda: text in self.text(within), seconds)

    @contextmanager
    def next_page(self):
        """Waits until the block has led to another page. An upload replaces the body, and a filter the address."""
        self.script("document.body.addressBefore = location.href")
        yield
        self.wait(
            "the next page is shown",
            lambda: self.script(
                "return document.readyState === 'complete' && document.body.addressBefore !== location.href"
            ),
            2 * TIMEOUT,
        )

    # Acting

    def open(self, path: str):
        self.driver.get(self.url + path)

    def press(self, label: str, within: str = ""):
        """Clicks a control that stays on the page."""

        def click():
            found = self.script("return test.controls(...arguments)", label, within)
            return found and (found[0].click() or True)

        self.wait(f'"{label}" can be clicked', click)

    def click(self, *labels: str, within: str = ""):
        """Clicks links or buttons, each of which leads to the page with the next one."""
        for label in labels:
            with self.next_page():
                self.press(label, within)

    def field(self, label: str, within: str = ""):
        return self.wait(
            f'there is a field "{label}"', lambda: self.script("return test.field(...arguments)", label, within)
        )

    def fill(self, values: dict, within: str = ""):
        """Sets fields by their labels: to a text, the text of an option, a file, or whether they are checked."""
        for label, value in values.items():
            field = self.field(label, within)
            if isinstance(value, bool):
                if field.is_selected() != value:
                    field.click()
            elif isinstance(value, Path):
                field.send_keys(str(value))
            elif field.tag_name == "select":
                Select(field).select_by_visible_text(value)
            else:
                # Like pasting. Typing a certificate key by key would take seconds.
                self.script("arguments[0].focus(); arguments[0].select()", field)
                self._cdp("Input.insertText", text=value)

    def submit(self, values: dict, button: str):
        self.fill(values)
        self.click(button)

    def keys(self, *keys: str):
        """Types into whatever has the focus."""
        webdriver.ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def download(self, label: str, name: str) -> Path:
        file = self.downloads / name
        file.unlink(missing_ok=True)
        self.press(label)
        self.wait(f"{name} is downloaded", lambda: file.exists() and file.stat().st_size, 2 * TIMEOUT)
        return file

    def forget(self):
        """Starts again like a new visitor."""
        self._cdp("Network.clearBrowserCookies")

    def use_cookie(self, cookie: str):
        """Replaces all cookies with one `NAME=VALUE`."""
        name, _, value = cookie.partition("=")
        self.forget()
        self._cdp("Network.setCookie", name=name, value=value, url=self.url, path="/", secure=True, httpOnly=True)

    def sign_in(self, user: str, tenant: str = ""):
        self.forget()
        self.open("/session")
        if tenant:
            self.press("Sign in to another tenant")
            self.submit({"Tenant": tenant}, "Continue")
        self.submit({"User": user, "Password": PASSWORD}, "Sign in")
        assert self.user == user, self.text()

    def set_up(self, hub_output: str):
        """Sets the administrator's password with the one-time code that the hub has printed."""
        code = re.search(r"one-time code (\S+)", hub_output)[1]
        self.submit({"One-time code": code, "Password": PASSWORD, "Repeat the password": PASSWORD}, "Set the password")
        assert self.user == "admin", self.text()
        self.see("Save the recovery key")
        self.click("Continue")

    # Looking

    def emulate(self, theme: str, width: int, height: int = 860):
        self._cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        # Colours would otherwise be measured in the middle of their transition.
        features = {"prefers-color-scheme": theme, "prefers-reduced-motion": "reduce"}
        self._cdp("Emulation.setEmulatedMedia", features=[{"name": key, "value": features[key]} for key in features])

    def inspect(self, name: str):
        """Records what is wrong with the page's layout, labels and contrast. Saves its screenshots if asked to."""
        views = [("light", NARROW)] * bool(SCREENSHOTS) + [("dark", NARROW), ("dark", WIDE), ("light", WIDE)]
        for theme, width in views:
            self.emulate(theme, width)
            self.findings += [f"{name}, {theme}, {width} px: {text}" for text in self.script("return test.problems()")]
            if SCREENSHOTS:
                self.emulate(theme, width, min(self.script("return document.documentElement.scrollHeight"), 8000))
                self.screenshot(f"{name}.{theme}.{'wide' if width == WIDE else 'narrow'}")
        if SCREENSHOTS:
            self.emulate("light", WIDE)

    def screenshot(self, name: str):
        with suppress(WebDriverException):
            Path(SCREENSHOTS).mkdir(parents=True, exist_ok=True)
            picture = self._cdp("Page.captureScreenshot", optimizeForSpeed=True)["data"]
            Path(SCREENSHOTS, f"{name}.png").write_bytes(base64.b64decode(picture))

    def _cdp(self, command: str, **parameters):
        return self.driver.execute_cdp_cmd(command, parameters)
