"""The hub and the only host are lost. A bucket, the bundle and the key bring workloads and data back, at a new hub."""

import json
import os
import shutil
import time
from pathlib import Path
from unittest.mock import patch

from corbel_dev.lab import releases
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, control_plane

from .. import recovery
from ..scenario import Scenario
from ..stateful import database, local_volumes
from . import air_gap, snapshots

EMPTY_HUB = True
IS_SMALL = True
ON_REQUEST = True
blocker = releases.blocker


def prepare(directory: Path):
    local_volumes.download()


def run(test: Scenario):
    lab, hub = test.lab, test.lab.hub
    test.require("WEED names the SeaweedFS program", os.access(os.environ.get("WEED", ""), os.X_OK))
    source = lab.directory / "source"
    air_gap.create_bundles(source, [FIRST_VERSION], 1 << 10)
    safe = shutil.copytree(source, lab.directory / "safe", copy_function=os.link)
    air_gap.push(hub, source, FIRST_VERSION)
    local_volumes.push(hub)
    [old] = test.start_hosts(1)
    with snapshots.bucket(test):
        hub.apply(snapshots.CREDENTIALS)
        policy = {"s3": snapshots.S3, "drillIntervalMinutes": 0, "volumes": {"intervalMinutes": 0}}
        test.create_cluster([control_plane([old])], profiles=local_volumes.PROFILES, backup=policy)
        postgresql = database.Database(test)
        postgresql.start()
        uid, password = recovery.create_application(test), air_gap.password(test)
        snapshot, key = recovery.take_snapshot(test), snapshots.hub_key(test)
        # After the snapshot, which therefore knows no backup of the volume.
        with postgresql.writing():
            start = time.monotonic()
            hub.corbel("volume", "backup", CLUSTER, database.CLAIM, "--timeout", "5m")
            end = time.monotonic()

        test.say(f"the hub and {old.name} are lost")
        old.cut_power()
        hub.kill()
        shutil.rmtree(hub.data)
        hub.start()
        air_gap.push(hub, safe, FIRST_VERSION)
        local_volumes.push(hub)
        [new] = test.start_hosts(1)
        with patch.dict(os.environ, snapshots.CREDENTIALS["stringData"]):
            restore = json.loads(
                hub.corbel(
                    "cluster",
                    "restore",
                    CLUSTER,
                    "--from",
                    snapshots.S3["url"],
                    "--key",
                    key,
                    "--replace",
                    f"{old.name}={new.name}",
                    f"--overwrite-volumes={CLUSTER}",
                    "--yes",
                    "--no-wait",
                    "-o",
                    "json",
                )
            )
        recovery.expect_completed(test, restore, uid)
        postgresql.expect_rows_from(start, end)
        pod = lab.site.get("/api/v1/namespaces/default/pods/postgresql-0")
        test.check("it has started once, with its data", pod["status"]["containerStatuses"][0]["restartCount"] == 0)
        test.expect_green([new.name])
        air_gap.expect_version(test, FIRST_VERSION, [new])
        test.check("the chart's generated password is the same", air_gap.password(test) == password)
        test.check("the new hub wants no update", not lab.updates())
        hub.corbel("snapshot", "create", CLUSTER, "--name", "later", "--timeout", "2m")
        later = hub.api.get(f"{CORBEL_API}/etcdsnapshots/{CLUSTER}.later")["status"]
        test.check(
            "the next snapshot goes to the same bucket, for the same key",
            all(later[each] == snapshot["status"][each] for each in ["s3", "recipient"]),
            later,
        )
        taken = hub.corbel("volume", "backup", CLUSTER, database.CLAIM, "--timeout", "5m")
        points = json.loads(hub.corbel("volume", "list", CLUSTER, database.CLAIM, "-o", "json"))["status"]["backups"]
        test.check("the next backup of the volume joins the first", len(points) == 2, taken)
