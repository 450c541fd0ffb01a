"""Measures the forecasts of ten updates of different kinds against what happens. It takes over half an hour."""

import json
import time
from dataclasses import dataclass
from datetime import datetime

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, name

from .. import checks, workload
from ..scenario import NEXT_SYSTEM, ROLLOUT, Scenario

REAL_PERIODS = True
ON_REQUEST = True
LATER_SYSTEM = {"version": "1.3.0"}
SYSTEMS = [NEXT_SYSTEM, LATER_SYSTEM]
NEW_KUBERNETES = "1.34.3"
KUBERNETES_IMAGES = [NEW_KUBERNETES]

# A forecast counts as accurate within this share of its duration, or within these seconds.
TOLERANCE, SLACK = 0.2, 10
# The API is sampled once a second, with a timeout. A shorter gap than this many seconds does not count as an outage.
API_OUTAGE = 10
ENDINGS = {"Completes": "Completed", "HaltsSafely": "Halted"}


@dataclass
class Result:
    what: str
    #: In seconds, as in `corbel rollout status`. An update that halts is measured from its approval.
    forecast: int
    actual: int
    #: The ending, and the Deployments without a ready pod or "API": predicted, then observed.
    endings: tuple[str, str]
    outages: tuple[set[str], set[str]]

    def is_within(self) -> bool:
        return abs(self.actual - self.forecast) <= max(TOLERANCE * self.forecast, SLACK)

    def __str__(self) -> str:
        predicted, observed = (", ".join(sorted(outages)) or "none" for outages in self.outages)
        verdict = "within" if self.is_within() else "outside"
        return (
            f"{self.what:24} {self.forecast:4} s | {self.actual:4} s  {verdict:7}"
            f"  {' | '.join(self.endings)}  outages: {predicted} | {observed}"
        )


def run(test: Scenario):
    control, worker = test.start_hosts(2)
    test.create_cluster(checks.pools(control, [worker]))
    lab = test.lab
    versions = (f"1.0.{number}" for number in range(1, 100))

    def values(layer: str, content: dict) -> list[dict]:
        return lab.change(next(versions), **{layer: {"values": json.dumps(content)}})

    test.say("a history")
    for change in [
        lambda: values("web", {"greeting": "Open late"}),
        lambda: values("monitoring", {"scrapeInterval": "25s"}),
        lambda: values("os", stages(reconcile="aisle 1")),
        lambda: values("k8s", max_pods(140)),
        lambda: lab.system_change(systems.system(**NEXT_SYSTEM)),
    ]:
        test.roll_out(test.propose(change()), "--downtime")
        test.expect_green()

    # The last five are of kinds that the history does not have.
    results = [
        measure(test, what, change())
        for what, change in [
            ("three pods", lambda: values("web", {"greeting": "Open all night"})),
            ("a single pod", lambda: values("monitoring", {"scrapeInterval": "20s"})),
            ("a configuration reload", lambda: values("os", stages(reconcile="aisle 2"))),
            ("a restart of kubelet", lambda: values("k8s", max_pods(150))),
            ("a system", lambda: lab.system_change(systems.system(**LATER_SYSTEM))),
            ("an unused value", lambda: values("k8s", max_pods(150) | {"clientConfig": {"oidc-client-id": "shop"}})),
            (
                "two layers",
                lambda: lab.change(
                    next(versions), web={"values": "greeting: Closed"}, monitoring={"values": "scrapeInterval: 15s"}
                ),
            ),
            ("a reboot", lambda: values("os", stages(reconcile="aisle 2", boot="till 1"))),
            ("Kubernetes", lambda: lab.kubernetes_change(systems.kubernetes(NEW_KUBERNETES))),
        ]
    ]
    workload.start(test, control, [worker])
    blocked = values("os", stages(reconcile="aisle 2", boot="till 2"))
    blocked[-1]["spec"]["update"] = {"drainTimeout": "60s"}
    results.append(measure(test, "a blocked drain", blocked))
    report(test, results)


def stages(**contents: str) -> dict:
    return {
        "stages": {
            stage: [{"name": "note", "files": [{"path": f"/etc/note-{stage}", "content": content}]}]
            for stage, content in contents.items()
        }
    }


def max_pods(count: int) -> dict:
    return {"cluster": {"config": {"kubeletConfiguration": {"maxPods": count}}}}


def measure(test: Scenario, what: str, change: list[dict]) -> Result:
    test.say(what)
    update = test.propose(change)
    forecast = test.expect_forecast(update)
    observed, responses = set(), [time.monotonic()]

    def sample():
        for item in test.lab.site.items("/apis/apps/v1/deployments", timeout=3):
            if item["spec"]["replicas"] and not field(item, "status", "readyReplicas"):
                observed.add(f"{item['metadata']['namespace']}/{name(item)}")
        responses.append(time.monotonic())

    def has_ended():
        phase = field(test.current(update), "status", "phase")
        return phase in ENDINGS.values(), phase

    with checks.sampling(sample):
        test.approve(update, "--downtime")
        approved = time.monotonic()
        test.expect("the update ends", has_ended, ROLLOUT)
        actual = round(time.monotonic() - approved)
    if any(later - earlier >= API_OUTAGE for earlier, later in zip(responses, responses[1:])):
        observed.add("API")
    status = test.current(update)["status"]
    if status["phase"] == "Completed":
        start, end = (datetime.fromisoformat(status[key]) for key in ["startedAt", "completedAt"])
        actual = round((end - start).total_seconds())
        test.report_forecast(update)
        test.expect_green()
    endings = (ENDINGS.get(forecast["ending"], forecast["ending"]), status["phase"])
    result = Result(what, forecast["totalSeconds"]["typical"], actual, endings, (predicted_outages(forecast), observed))
    test.say(str(result))
    return result


def predicted_outages(forecast: dict) -> set[str]:
    outages = {
        f"{item['namespace']}/{item['name']}"
        for item in forecast.get("workloads", [])
        if item["kind"] == "Deployment" and item["stayReady"] == 0
    }
    return outages | ({"API"} if field(forecast, "apiDowntimeSeconds", "typical", default=0) >= API_OUTAGE else set())


def report(test: Scenario, results: list[Result]):
    """Durations and outages are measurements, which a busy machine changes. Only a wrong ending fails the scenario."""
    test.say("forecast | actual\n" + "\n".join(f"           {result}" for result in results))
    within = sum(result.is_within() for result in results)
    test.say(f"{within} of {len(results)} ended within ±{TOLERANCE:.0%} or {SLACK} s of the forecast")
    exact = sum(result.outages[0] == result.outages[1] for result in results)
    test.say(f"{exact} of {len(results)} had every predicted outage, and no other")
    wrong = [result.what for result in results if result.endings[0] != result.endings[1]]
    test.check("every predicted halt happened, and no other", not wrong, wrong or "")
