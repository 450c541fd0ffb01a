"""Prometheus scrapes the hub and an agent, and every query of the Grafana dashboards finds data."""

import json
import re
import subprocess
from contextlib import contextmanager
from string import Template
from urllib.parse import urlencode

from corbel_dev.lab import containers
from corbel_dev.lab.lab import CLUSTER, Lab
from corbel_dev.lab.network import HUB_ADDRESS
from corbel_dev.lab.shell import PROJECT
from corbel_dev.lab.shell import run as run_command
from corbel_dev.lab.traffic import fetch

from ..scenario import Scenario

IS_SMALL = True
AGENT_PORT, PROMETHEUS_PORT = 7446, 9090
VARIABLES = {"project": "default", "cluster": CLUSTER, "job": "corbel", "__rate_interval": "1m"}


def run(test: Scenario):
    lab = test.lab
    [host] = test.provision(1)
    lint = subprocess.run(
        [containers.debian_program("promtool"), "check", "metrics"],
        text=True,
        capture_output=True,
        input=fetch(host.address, AGENT_PORT, "/metrics"),
    )
    test.check("promtool accepts the agent's metrics", lint.returncode == 0, lint.stderr)
    lab.hub.corbel("backup", "create", "--data-dir", lab.hub.data, "--to", lab.directory / "backup")
    test.propose(lab.change("1.0.1", web={"values": "replicas: 2"}))
    with prometheus(lab, host.address):
        unseen = queries()

        def find(count: int):
            unseen[:] = [query for query in unseen if not has_data(query)]
            return len(unseen) <= count, unseen

        test.say(f"the dashboards have {len(unseen)} queries")
        test.expect("all have data, but for the two tables of what is unreachable", lambda: find(2))
        host.cut_power()
        test.expect("once the site is off, those have too", lambda: find(0), 600)


def queries() -> list[str]:
    """Returns the queries of all panels and variables, with the values of this lab."""
    found = []
    for path in sorted((PROJECT / "packaging/dashboards").glob("*.json")):
        dashboard = json.loads(path.read_text())
        found += [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
        found += [
            re.sub(r"label_values\((.*), (\w+)\)", r"count by (\2) (\1)", variable["query"])
            for variable in dashboard["templating"]["list"]
            if variable["type"] == "query"
        ]
    return [Template(query).substitute(VARIABLES) for query in found]


def has_data(query: str) -> bool:
    response = fetch("127.0.0.1", PROMETHEUS_PORT, "/api/v1/query?" + urlencode({"query": query}))
    return bool(json.loads(response)["data"]["result"])


@contextmanager
def prometheus(lab: Lab, agent: str):
    """Runs Prometheus with the administrator's certificate while the block runs."""
    directory = lab.directory / "prometheus"
    directory.mkdir()
    for part in ["certificate", "key"]:
        encoded = lab.hub.api.kubectl(
            "config", "view", "--raw", "-o", f"jsonpath={{.users[0].user.client-{part}-data}}"
        )
        (directory / part).write_text(run_command("base64", "--decode", input=encoded))
    tls = {"ca_file": str(lab.hub.ca), "cert_file": "certificate", "key_file": "key"}
    (directory / "prometheus.yml").write_text(
        json.dumps(
            {
                "global": {"scrape_interval": "5s"},
                "scrape_configs": [
                    {
                        "job_name": "corbel",
                        "scheme": "https",
                        "tls_config": tls,
                        "static_configs": [{"targets": [f"{HUB_ADDRESS}:{lab.hub.port}"]}],
                    },
                    {"job_name": "corbel-agent", "static_configs": [{"targets": [f"{agent}:{AGENT_PORT}"]}]},
                ],
            }
        )
    )
    command = [
        containers.debian_program("prometheus"),
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=data",
        f"--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}",
    ]
    with open(directory / "log", "w") as log, subprocess.Popen(command, cwd=directory, stderr=log) as process:
        try:
            yield
        finally:
            process.kill()
