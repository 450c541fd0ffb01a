"""A real hub with a chain of shops. No agent runs: this module writes the status that hosts and sites would report.

`Tools/python -m System.browser.fleet DIR` starts one in a new directory, to look at the console by hand."""

import http.client
import json
import signal
import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlencode

from corbel_dev.lab import shell

from ..support import hub as conformance
from . import catalogue
from .catalogue import KUBERNETES, SYSTEM, digest, manifest

PASSWORD = "thirty shops and a hub"
PROJECT = "retail"
API = "/apis/corbel.dev/v1alpha1"
# A shop in each state. The tests need no more.
SHOPS = {
    "aachen": "healthy",
    "bremen": "pending",
    "dresden": "rolling",
    "erfurt": "degraded",
    "kiel": "unreachable",
    "mainz": "failing",
}
MORE_SHOPS = {
    **dict.fromkeys(
        "augsburg bamberg basel bern bielefeld bochum bonn celle chemnitz coburg darmstadt essen freiburg fulda gera "
        "graz halle jena kassel leipzig linz passau potsdam rostock trier ulm".split(),
        "healthy",
    ),
    "hagen": "pending",
    "weimar": "pending",
    "siegen": "degraded",
    "worms": "rolling",
}
FREE_HOSTS = ["depot-1", "depot-2", "depot-3", "depot-4"]
FINDINGS = {
    "degraded": ("Yellow", "ResourceThreshold", "ResourceUsage", "{}-3 uses more than 90 % of its disk"),
    "failing": ("Red", "CrashLoopBackOff", "PodStatus", "the pod default/till-6d9f7-x2k4q on {}-2 keeps crashing"),
}
CHECKS = ["NodeHeartbeat", "PodStatus", "ProfileDrift", "Datastore", "ResourceUsage", "ClockSkew"]
# The phases of a host's task, and the second at which each starts.
STEPS = {"Downloading": 0, "Writing": 70, "Prepared": 115, "Rebooting": 165, "Validating": 235, "Done": 280}


def ago(seconds: float) -> str:
    return (datetime.now(UTC) - timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


class Hub(conformance.Hub):
    """A hub, and its API as the administrator. One heartbeat keeps a host reachable for a day."""

    def __init__(self, directory: Path):
        site = shell.PROJECT / ".build/site"
        super().__init__(conformance.program(), directory, ["--heartbeat-timeout", "24h", "--docs-dir", str(site)])

    def send(self, method: str, path: str, body: str | None, headers) -> tuple[http.client.HTTPResponse, str]:
        context = ssl.create_default_context(cafile=self.ca)
        context.load_cert_chain(self.data / "pki/admin.pem", self.data / "pki/admin.key")
        with closing(http.client.HTTPSConnection("127.0.0.1", self.port, context=context, timeout=60)) as connection:
            connection.putrequest(method, path)
            for name, value in [*headers, ("content-length", len((body or "").encode()))]:
                connection.putheader(name, value)
            connection.endheaders(body and body.encode())
            response = connection.getresponse()
            return response, response.read().decode()

    def call(self, method: str, path: str, body: dict | None = None, headers=()) -> dict:
        media = "application/merge-patch+json" if method == "PATCH" else "application/json"
        # A patch can conflict with the writes of the hub's controllers.
        for _ in range(10):
            response, text = self.send(
                method, path, None if body is None else json.dumps(body), [("content-type", media), *headers]
            )
            if response.status not in (409, 429):
                break
            time.sleep(0.1)
        assert response.status < 300, f"{method} {path}: {text}"
        return json.loads(text or "{}")

    def post_form(self, path: str, **fields) -> http.client.HTTPResponse:
        response, text = self.send(
            "POST", path, urlencode(fields), [("content-type", "application/x-www-form-urlencoded")]
        )
        assert response.status < 400, f"POST {path}: {text[text.find('<main') :]}"
        return response

    def set_password(self) -> str:
        """Sets up the administrator, and returns the cookie of a session."""
        code = self.log.read_text().partition("one-time code ")[2].split()[0]
        response = self.post_form("/setup", code=code, password=PASSWORD, repeated=PASSWORD)
        return response.getheader("set-cookie").partition(";")[0]

    def create(self, project: str, item: dict) -> dict:
        plural = item["kind"].lower().replace("registry", "registrie") + "s"
        return self.call("POST", f"{API}/namespaces/{project}/{plural}", item)

    def add_project(self, name: str, items: list[dict] = None):
        if items is None:
            items = []
        self.call("POST", "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        for item in items:
            self.create(name, item)

    def add_host(self, project: str, name: str, address: str, slots: dict | None = None, is_reachable=True, **labels):
        host = self.create(project, manifest("EdgeHost", name, {"approved": True}, labels=labels))
        self.report_host(host, address, slots or slots_of(SYSTEM["2.4.0"]), is_reachable)

    def report_host(self, host: dict, address: str, slots: dict, is_reachable: bool = True):
        project, name, uid = (host["metadata"][key] for key in ["namespace", "name", "uid"])
        booted = slots[slots["booted"].lower()]
        status = {
            "address": address,
            "agentVersion": "0.1.0",
            "agentCapabilities": [
                "AgentImages",
                "PodSecurity",
                "ReservedNamespace",
                "ImageDigests",
                "DisruptionRequests",
            ],
            "bootID": uid,
            "slots": slots,
            "os": {"slot": slots["booted"], "version": booted["version"], "digest": booted["digest"]},
            "inventory": {"processors": 8, "memoryBytes": 32 << 30, "slotBytes": 8 << 30, "imageRoomBytes": 80 << 30},
            "publicKeyDigest": digest(uid).removeprefix("sha256:"),
        }
        if not is_reachable:
            status["conditions"] = [
                {
                    "type": "Reachable",
                    "status": "False",
                    "reason": "HeartbeatMissed",
                    "message": "no heartbeat",
                    "lastTransitionTime": ago(47 * 60),
                }
            ]
        self.call("PATCH", f"{API}/namespaces/{project}/edgehosts/{name}/status", {"status": status})
        if is_reachable:
            self.call(
                "POST",
                "/registration/v1alpha1/heartbeat",
                {},
                [
                    ("impersonate-user", f"corbel:host:{project}:{name}"),
                    ("impersonate-group", "corbel:hosts"),
                    ("impersonate-group", f"corbel:host-uid:{uid}"),
                ],
            )


def slots_of(first: str, second: str | None = None, booted: str = "A") -> dict:
    contents = {
        slot: {"version": version, "digest": digest(version), "state": "Complete"}
        for slot, version in [("a", first), ("b", second)]
        if version
    }
    return {"booted": booted, "committed": booted, **contents}


class Shop:
    """A cluster of three hosts that has pivoted to its site."""

    def __init__(self, hub: Hub, name: str, state: str, number: int, project: str = PROJECT):
        self.hub, self.name, self.state, self.number, self.project = hub, name, state, number, project
        self.hosts = [f"{name}-{index}" for index in (1, 2, 3)]
        self.objects = f"{API}/namespaces/{project}"
        self.path = f"{self.objects}/edgeclusters/{name}"
        self.version = ["2.5.0", "2.4.0", "2.5.0", "2.3.0", "2.4.0"][number % 5] if state == "healthy" else "2.4.0"
        #: The name of its open update.
        self.update = ""

    def open(self) -> "Shop":
        region = ["north", "east", "south", "west"][self.number % 4]
        for index, host in enumerate(self.hosts):
            self.hub.add_host(
                self.project,
                host,
                f"10.{self.number}.0.{11 + index}",
                self.slots(index),
                self.state != "unreachable",
                region=region,
                shop=self.name,
            )
        # It is paused until its status says that it has pivoted, or the hub would provision it.
        self.hub.create(
            self.project,
            manifest(
                "EdgeCluster",
                self.name,
                {
                    "paused": True,
                    "profiles": self.profiles(self.version, "3.1.0"),
                    "variables": {"storeNumber": str(1000 + 7 * self.number)},
                    "network": {"controlPlaneEndpoint": {"host": f"10.{self.number}.0.10"}},
                    "pools": [{"name": "control-plane", "role": "control-plane", "hosts": self.hosts}],
                },
                labels={"region": region},
            ),
        )
        self.report(**self.membership(), **self.health())
        self.hub.call("PATCH", self.path, {"spec": {"paused": False}})
        cluster = self.awaited(self.path, "status", "latestRevision")
        self.report(
            currentRevision=cluster["status"]["latestRevision"], membersGeneration=cluster["metadata"]["generation"]
        )
        if self.state in ("pending", "rolling"):
            self.hub.call("PATCH", self.path, {"spec": {"profiles": self.profiles("2.5.0", "3.2.0")}})
            self.update = self.awaited(self.path, "status", "openUpdates")["status"]["openUpdates"][0]
        if self.state == "rolling":
            self.roll_out()
        return self

    @staticmethod
    def profiles(platform: str, checkout: str) -> list[dict]:
        versions = {"shop-platform": platform, "checkout": checkout, "monitoring": "1.0.0"}
        return [{"name": name, "version": version} for name, version in versions.items()]

    def report(self, **status):
        self.hub.call("PATCH", f"{self.path}/status", {"status": status})

    def awaited(self, path: str, part: str, field: str) -> dict:
        """Returns an object once the hub's controllers have written one of its fields."""
        deadline = time.monotonic() + 300
        while not (found := self.hub.call("GET", path)).get(part, {}).get(field):
            assert time.monotonic() < deadline, f"{path} has no {field}: {found}"
            time.sleep(0.3)
        return found

    def slots(self, index: int) -> dict:
        if self.state == "rolling":
            return slots_of(SYSTEM["2.4.0"], SYSTEM["2.5.0"], "B" if index == 1 else "A")
        return slots_of("12.9.0", SYSTEM[self.version], "B")

    def membership(self) -> dict:
        members = [
            {
                "name": host,
                "ready": True,
                "slots": self.slots(index),
                "datastore": "Voter",
                "resources": {
                    "cpu": 10 * (1 + (self.number + index) % 4),
                    "memory": 40 + 10 * (index % 2),
                    "disk": 90 if self.state == "degraded" and index == 2 else 30,
                },
            }
            for index, host in enumerate(self.hosts)
        ]
        layers = ["network", "storage", "ingress", "till", "prometheus"]
        return {
            "phase": "Running",
            "owner": "Site",
            "epoch": 2,
            "pivot": {"step": "Deleted", "epoch": 2, "digest": "none"},
            "members": self.hosts,
            "controlPlaneMembers": self.hosts,
            "datastoreLeader": self.hosts[0],
            "hosts": 3,
            "readyHosts": 3,
            "memberDetails": members,
            "kubernetesVersion": "v" + KUBERNETES[self.version],
            "layers": [{"name": name, "ready": self.state != "failing" or name != "till"} for name in layers],
        }

    def health(self, state: str = "", message: str = "") -> dict:
        level, reason, failing, text = FINDINGS.get(state or self.state, ("Green", "", "", ""))
        findings = [{"level": level, "reason": reason, "message": message or text.format(self.name)}] * bool(reason)
        checks = [
            {"name": name, "level": level, "since": ago(1500)}
            if name == failing
            else {"name": name, "level": "Green", "since": ago(86400 * (3 + len(name) % 7))}
            for name in CHECKS
        ]
        return {"health": {"level": level, "reasons": findings}, "healthChecks": checks}

    def roll_out(self):
        """Approves the update, and reports that one host is done, one validates its OS image, and one is prepared."""
        path, elapsed = f"{self.objects}/clusterupdates/{self.update}", 450
        self.awaited(path, "spec", "forecast")
        approval = {"approved": True, "revision": self.update, "skipRehearsal": True}
        self.hub.call("PATCH", path, {"spec": {"approval": approval}})
        hosts = []
        for host, phase, count, delay in [(1, "Done", 6, 0), (2, "Applying", 5, 175), (0, "Prepared", 3, 0)]:
            times = [
                (step, ago(elapsed - second - (delay if second > 115 else 4 * host)))
                for step, second in list(STEPS.items())[:count]
            ]
            hosts.append(
                {
                    "name": self.hosts[host],
                    "phase": phase,
                    "since": times[-1][1],
                    "task": times[-1][0],
                    "phases": [{"phase": step, "since": since} for step, since in times],
                    **({"startedAt": ago(elapsed - 125 - delay)} if count > 3 else {}),
                    **({"completedAt": times[-1][1]} if phase == "Done" else {}),
                }
            )
        self.hub.call(
            "PATCH",
            f"{path}/status",
            {
                "status": {
                    "phase": "Progressing",
                    "startedAt": ago(elapsed),
                    "updatedHosts": 1,
                    "totalHosts": 3,
                    "hosts": hosts,
                }
            },
        )


class Fleet(Hub):
    def fill(self, is_large: bool):
        self.session = self.set_password()
        self.add_project(PROJECT, catalogue.objects())
        self.add_project("warehouses")
        states = SHOPS | (MORE_SHOPS if is_large else {})
        self.shops = {name: Shop(self, name, states[name], number) for number, name in enumerate(states, start=1)}
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(Shop.open, self.shops.values()))
        for number, name in enumerate(FREE_HOSTS):
            self.add_host(PROJECT, name, f"10.200.0.{11 + number}", shelf="depot")
        self.create(
            PROJECT,
            manifest("EdgeHost", "host-5cg4417kqm", {"signingRequestDigest": digest("new").removeprefix("sha256:")}),
        )
        self.create(PROJECT, manifest("PackRegistry", "vendor", {"url": "https://charts.example.com"}))
        self.create("corbel-system", manifest("User", "ada", {"displayName": "Ada Brandt"}))
        # Before her API key exists, which a new password would revoke.
        if is_large:
            self.post_form("/settings/users/ada/password", password=PASSWORD, repeated=PASSWORD)
        self.add_settings()

    def add_settings(self):
        self.post_form("/settings/teams/new", name="operators", members="ada")
        self.post_form("/settings/roles/new", kind="Group", subject="operators", scope=PROJECT, role="edit")
        self.post_form("/settings/api-keys/new", purpose="Deployments from CI", user="ada", validity=90)
        self.post_form(f"/registration/tokens/{PROJECT}", days=30, uses=12, approves="yes", labels="region=north")
        self.call("POST", f"{API}/tenants", manifest("Tenant", "bakeries", {"displayName": "Korn & Krume"}))


def main():
    if len(sys.argv) != 2 or Path(sys.argv[1], "data").exists():
        sys.exit(__doc__)
    directory = Path(sys.argv[1]).absolute()
    directory.mkdir(parents=True, exist_ok=True)
    fleet = Fleet(directory).start()
    try:
        print("Opening the shops", file=sys.stderr)
        fleet.fill(is_large=True)
        print(f"{fleet.url}\nSign in as admin with the password: {PASSWORD}\nCtrl-C stops the hub.", flush=True)
        signal.pause()
    except KeyboardInterrupt:
        pass
    finally:
        fleet.kill()


if __name__ == "__main__":
    main()
