"""Gives the sites of a benchmark the past of a month, directly in the store of a hub that is stopped.

Each site gets ten finished updates with their revisions, 30 days of usage and events, seven snapshots, and an inventory
of its hardware. Its number determines all of them.
"""

import base64
import contextlib
import hashlib
import itertools
import json
import pathlib
import random
import sqlite3
import time
import urllib.request

OBJECTS = "/default/corbel.dev/"
DAY = 86_400
# The task phases of an OS upgrade, and how many seconds each lasts at a typical site.
PHASES = {"Downloading": 60, "Writing": 30, "Prepared": 5, "Rebooting": 35, "Validating": 90, "Done": 0}


def prefix_end(prefix: str) -> bytes:
    return prefix[:-1].encode() + bytes([ord(prefix[-1]) + 1])


class SQLite:
    def __init__(self, data: pathlib.Path):
        self.path = next(data.rglob("store.sqlite"))

    def values(self, prefix: str):
        query = "SELECT value FROM object o JOIN change USING (revision) WHERE o.key >= ? AND o.key < ?"
        with contextlib.closing(sqlite3.connect(self.path)) as database:
            yield from (row[0] for row in database.execute(query, (prefix.encode(), prefix_end(prefix))))

    def put(self, entries) -> None:
        append = "INSERT INTO change VALUES (NULL, ?1, (SELECT revision FROM object WHERE key = ?1), 0, ?2)"
        with contextlib.closing(sqlite3.connect(self.path)) as database, database:
            for key, value in entries:
                revision = database.execute(append, (key.encode(), value)).lastrowid
                database.execute("REPLACE INTO object VALUES (?, ?)", (key.encode(), revision))


class Etcd:
    def __init__(self, address: str, prefix: str):
        self.url, self.prefix = f"http://{address}/v3/kv", prefix

    def post(self, path: str, body: dict) -> dict:
        text = json.dumps(body, default=lambda value: base64.b64encode(value).decode())
        with urllib.request.urlopen(f"{self.url}/{path}", text.encode()) as response:
            return json.load(response)

    def values(self, prefix: str):
        request = {"key": (self.prefix + prefix).encode(), "range_end": prefix_end(self.prefix + prefix), "limit": 2000}
        while entries := self.post("range", request).get("kvs"):
            yield from (base64.b64decode(entry.get("value", "")) for entry in entries)
            request["key"] = base64.b64decode(entries[-1]["key"]) + b"\0"

    def put(self, entries) -> None:
        puts = ({"request_put": {"key": (self.prefix + key).encode(), "value": value}} for key, value in entries)
        while batch := list(itertools.islice(puts, 50)):
            self.post("txn", {"success": batch})


def objects(store, plural: str) -> list[dict]:
    return [json.loads(value) for value in store.values(f"{OBJECTS}{plural}/")]


def kilobytes(store, prefix: str) -> float:
    return sum(map(len, store.values(prefix))) / 1000


def timestamp(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def fields(value) -> dict:
    """Returns the managed fields of a value whose lists are atomic."""
    return {f"f:{key}": fields(each) for key, each in value.items()} if isinstance(value, dict) else {}


def key(item: dict) -> str:
    metadata, plural = item["metadata"], item["kind"].lower().replace("history", "historie") + "s"
    return f"{OBJECTS}{plural}/{metadata['namespace']}/{metadata['name']}"


def entry(item: dict) -> tuple[str, bytes]:
    # The hub expects the metadata first.
    return key(item), json.dumps({"metadata": item["metadata"], **item}, separators=(",", ":")).encode()


class Past:
    """The past of one site."""

    def __init__(self, cluster: dict, hosts: list[dict], revision: dict, sample: dict):
        self.cluster, self.hosts, self.revision, self.name = cluster, hosts, revision, cluster["metadata"]["name"]
        self.random, self.now = random.Random(self.name), time.time()
        self.sample = json.loads(json.dumps(sample).replace(sample["cluster"], self.name))
        # Links differ far more than machines.
        self.pace = {phase: self.random.lognormvariate(0, 0.8 if phase == "Downloading" else 0.2) for phase in PHASES}

    def create(self, kind: str, name: str, days_ago: float, owner: dict | None, **content) -> dict:
        created = timestamp(self.now - days_ago * DAY)
        manager = {"manager": "corbel", "operation": "Update", "apiVersion": "corbel.dev/v1alpha1", "time": created}
        metadata = {
            "name": name,
            "namespace": self.cluster["metadata"]["namespace"],
            "uid": "-".join(self.random.randbytes(size).hex() for size in (4, 2, 2, 2, 6)),
            "generation": 1,
            "creationTimestamp": created,
            "managedFields": [{**manager, "fieldsType": "FieldsV1", "fieldsV1": fields(content)}],
        }
        if owner:
            names = {key: owner["metadata"][key] for key in ("name", "uid")}
            metadata["ownerReferences"] = [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], **names}]
        return {"metadata": metadata, "apiVersion": "corbel.dev/v1alpha1", "kind": kind, **content}

    def objects(self):
        current = self.revision["metadata"]["name"]
        # The site runs the first revision of its second epoch.
        names = [f"{self.name}-1-{number}-{current.rpartition('-')[2]}" for number in range(1, 11)] + [current]
        for number, name in enumerate(names[1:-1], start=2):
            spec = self.revision["spec"] | {"epoch": 1, "sequence": number}
            identity = self.create("ClusterRevision", name, 31 - 3 * number, None)["metadata"]
            own = {key: identity[key] for key in ("name", "uid", "creationTimestamp")}
            yield self.revision | {"metadata": self.revision["metadata"] | own, "spec": spec}
        for number in range(10):
            yield self.update(names[number], names[number + 1], 29 - 3 * number)
        for host in self.hosts:
            yield self.with_inventory(host)
            samples = bytes(value % 101 for value in self.random.randbytes(3 * 30 * 144))
            usage = {"start": timestamp(self.now - 30 * DAY), "samples": base64.b64encode(samples).decode()}
            yield self.create("UsageHistory", host["metadata"]["name"], 30, host, usage=usage)
        yield from map(self.snapshot, range(7))
        yield self.create("Timeline", self.name, 30, self.cluster, events=list(map(self.event, range(120))))

    def update(self, before: str, name: str, days_ago: int) -> dict:
        began = moment = self.now - days_ago * DAY
        hosts = []
        for host in self.sample["hosts"]:
            phases, started = [], moment
            for phase, seconds in PHASES.items():
                phases.append({"phase": phase, "since": timestamp(moment)})
                moment += seconds * self.pace[phase] * self.random.uniform(0.9, 1.1)
            times = {"since": timestamp(moment), "startedAt": timestamp(started), "completedAt": timestamp(moment)}
            hosts.append(
                {"name": host["name"], "phase": "Done", "task": "Done", "phases": phases, **times}
                | {"lastDrainSeconds": self.random.randint(2, 12)}
            )
        plan, revisions = dict(self.sample), {"fromRevision": before, "toRevision": name}
        # Every other update only changes settings, as the one that the benchmark makes.
        if days_ago % 2:
            plan["hosts"] = [host | {"impact": "ServiceRestart"} for host in plan["hosts"]]
            for host in hosts:
                seconds = 30 + 15 * self.pace["Validating"] * self.random.uniform(0.8, 1.2)
                host["phases"] = [
                    {"phase": "Applying", "since": timestamp(began)},
                    {"phase": "Done", "since": timestamp(began + seconds)},
                ]
        approval = {"approved": True, "revision": name, "by": "admin", "time": timestamp(began)}
        spec = {"clusterName": self.name, **revisions, "approval": approval, "paused": False, "aborted": False}
        spec |= {"forecast": plan.pop("forecast") | revisions, "plan": plan | revisions}
        condition = {"status": "True", "message": "", "lastTransitionTime": timestamp(moment)}
        status = {
            "phase": "Completed",
            "conditions": [{"type": kind, "reason": kind, **condition} for kind in ("Approved", "Completed")],
            **{"hosts": hosts, "totalHosts": 3, "updatedHosts": 3, "attempt": 1, "observedGeneration": 1},
            **{"startedAt": timestamp(began), "completedAt": timestamp(moment)},
        }
        update = self.create("ClusterUpdate", name, days_ago, self.cluster, spec=spec, status=status)
        update["metadata"]["labels"] = {"cluster.x-k8s.io/cluster-name": self.name}
        return update

    def with_inventory(self, host: dict) -> dict:
        def serial() -> str:
            return self.random.randbytes(8).hex()

        disk = {"model": "Samsung SSD 990 PRO 1TB", "bytes": 10**12}
        hardware = {
            **{"vendor": "Lenovo", "model": "ThinkEdge SE350 V2", "serialNumber": serial(), "firmware": "IYE112F-2.10"},
            "disks": [{"name": f"nvme{number}n1", "serialNumber": serial(), **disk} for number in range(2)],
            "ports": [
                {
                    "name": f"eno{number}",
                    "macAddress": self.random.randbytes(6).hex(":"),
                    "carrier": True,
                    "speed": 1000,
                }
                for number in range(4)
            ],
        }
        networks = [{"interface": "eno0", "addresses": [host["status"]["address"] + "/24"]}]
        host["status"]["inventory"] |= {"osRelease": "debian-13", "hardware": hardware, "networks": networks}
        return host

    def snapshot(self, days_ago: int) -> dict:
        """Its archive is in a bucket, so that the registry need not have one."""
        moment = timestamp(self.now - days_ago * DAY)
        status = {
            **{
                "phase": "Stored",
                "host": self.hosts[0]["metadata"]["name"],
                "bytes": 9_000_000,
                "etcdRevision": 123456,
            },
            **{"startedAt": moment, "completedAt": moment, "clusterRevision": self.revision["metadata"]["name"]},
            "digest": "sha256:" + hashlib.sha256(moment.encode()).hexdigest(),
            "s3": {"endpoint": "https://s3.example.com", "bucket": "snapshots"},
        }
        spec = {"clusterName": self.name, "trigger": "Schedule"}
        return self.create("EtcdSnapshot", f"{self.name}.daily-{days_ago}", days_ago, None, spec=spec, status=status)

    def event(self, number: int) -> dict:
        return {
            "time": timestamp(self.now - (120 - number) * DAY / 4),
            **{"category": "Link", "severity": "Info", "host": self.hosts[number % 3]["metadata"]["name"]},
            "message": f"Reached the hub again after {self.random.randint(1, 90)} min",
        }


def add(store, sample: dict) -> None:
    """Ages the sites that have no past yet. `sample` is the plan of an OS upgrade at some site, with its forecast."""
    hosts = {host["metadata"]["name"]: host for host in objects(store, "edgehosts")}
    clusters = [
        cluster
        for cluster in objects(store, "edgeclusters")
        if "hardware" not in hosts[cluster["status"]["members"][0]]["status"]["inventory"]
    ]
    wanted = {cluster["status"]["currentRevision"] for cluster in clusters}
    revisions = map(json.loads, store.values(f"{OBJECTS}clusterrevisions/"))
    running = {each["spec"]["clusterName"]: each for each in revisions if each["metadata"]["name"] in wanted}
    pasts = (
        Past(
            cluster,
            [hosts[name] for name in cluster["status"]["members"]],
            running[cluster["metadata"]["name"]],
            sample,
        )
        for cluster in clusters
    )
    store.put(entry(item) for past in pasts for item in past.objects())


def start_seconds(hosts: int) -> float:
    """Returns how long after its start a hub still has work to come that it has deferred."""
    return 45 + hosts / 60
