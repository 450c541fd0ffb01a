"""What a technician brings to a locally managed site, and does there in a browser."""

import base64
import json
import shutil
from pathlib import Path

from corbel_dev.lab import containers, distribution, network, systems
from corbel_dev.lab.api import API, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import Hub, documents
from corbel_dev.lab.lab import CLUSTER, FIRST_VERSION, PACKS, PROFILE, control_plane, edge_cluster, resource

from .scenario import PROVISIONING, SOON, Scenario
from .scenarios.air_gap import push_image
from .scenarios.local_ui import PASSWORD, PORT, expect_start, sign_in, users

FIRST_SYSTEM, NEXT_SYSTEM = {"version": FIRST_VERSION, "hub": True}, {"version": "1.1.0", "hub": True}
HUB_PORT = 7443
HUB_URL = f"https://{network.VIRTUAL_IP}:{HUB_PORT}"
OVERVIEW = "/host/cluster"
SIGN = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: sign, namespace: default}
data:
  city: "{{ .corbel.pack.sign.city }}"
"""


def create_bundles(test: Scenario, releases: list[dict]) -> list[Path]:
    """Returns a bundle for each system, and then one that a stranger has signed. The lab's hub ends for good."""
    hub, directory, bundles = test.lab.hub, test.lab.directory, []

    def create(version: str, key: Path):
        since = ["--since", bundles[-1]] if bundles else []
        bundles.append(directory / f"bundle-{len(bundles) + 1}.tar")
        hub.corbel("bundle", "create", bundles[-1], "--profile", f"{PROFILE}:{version}", "--key", key, *since)

    hub.publish(systems.kubernetes())
    hub.corbel("apply", "-f", PACKS / "bridge.yaml")
    push_image(hub, directory, containers.bridge_image())
    hub.apply(
        resource(
            "Pack",
            "sign-1.0.0",
            {
                "name": "sign",
                "version": "1.0.0",
                "layer": "addon",
                "values": "city: none\n",
                "manifests": [{"name": "sign", "content": SIGN}],
            },
        )
    )
    for release in releases:
        hub.publish(systems.system(**release))
        hub.apply(profile(release["version"]))
        create(release["version"], systems.signing_key())
    create(releases[-1]["version"], systems.signing_key("stranger"))
    hub.kill()
    shutil.rmtree(hub.data)
    return bundles


def profile(version: str) -> dict:
    return resource(
        "ClusterProfile",
        f"{PROFILE}-{version}",
        {
            "profileName": PROFILE,
            "type": "full",
            "version": version,
            "variables": [{"name": "city", "displayName": "City", "default": "Bremen", "regex": "^[A-Z]"}],
            "layers": [
                {"name": "os", "type": "os", "pack": {"name": "system", "version": version}},
                {"name": "k8s", "type": "k8s", "pack": distribution.pack()},
                {"name": "cni", "type": "cni", "pack": {"name": "bridge", "version": "1.0.0"}},
                {
                    "name": "sign",
                    "type": "addon",
                    "pack": {"name": "sign", "version": "1.0.0"},
                    "values": 'city: "{{ .corbel.var.city }}"\n',
                },
            ],
        },
    )


class Technician:
    def __init__(self, test: Scenario, page):
        self.test, self.lab, self.page = test, test.lab, page

    def install(self, release: dict = FIRST_SYSTEM) -> Host:
        settings = {"name": f"host-{len(self.lab.hosts) + 1}", "managementMode": "local"}
        host = self.lab.add_host(
            systems.system(**release),
            user_data={"corbel": settings, "users": users()},
            trusted_key=systems.signing_key().with_suffix(".pub"),
        )
        expect_start(self.test, host, 0)
        return host

    def visit(self, host: Host):
        self.page.url = f"https://{host.address}:{PORT}"
        # Chromium drops a request when the lab adds the network interface of a host.
        self.page.wait("ada is signed in", lambda: sign_in(self.page) or "Signed in as" in self.page.text(), 90)
        self.page.click("Cluster")

    def expect(self, *texts: str, path: str = OVERVIEW, seconds: float = SOON):
        """Reloads a page until it has all texts, or tells of a failed job."""

        def shows():
            seen = self.page.wait(f"{path} loads", lambda: self.page.open(path) or self.page.text())
            assert not any(f"{job} Failed" in seen for job in ["Import", "State"]), seen
            holds = all(text in seen for text in texts)
            return holds, "" if holds else seen.partition("Signed in as ada")[2]

        self.test.expect(f"{self.page.url}{path} says: {'; '.join(texts)}", shows, seconds)

    def start_hub(self, host: Host):
        self.visit(host)
        self.page.inspect("no-hub")
        self.page.click("Start the hub")
        self.expect("State Running")

    def start_upload(self, button: str, file: Path):
        self.page.click("Cluster", button)
        self.page.fill({"File": file})
        self.page.press("Upload")

    def upload(self, button: str, file: Path, error: str = ""):
        self.start_upload(button, file)
        self.finish_upload(error)

    def finish_upload(self, error: str = ""):
        page = self.page
        page.wait("the upload ends", lambda: page.path == OVERVIEW or "did not work" in page.text(), PROVISIONING)
        assert (page.path == OVERVIEW) != bool(error), page.text()
        page.see(error)

    def import_bundle(self, bundle: Path):
        self.upload("Upload a bundle", bundle)
        self.expect("Import Done", seconds=PROVISIONING)
        bundle.unlink()

    def define(self, **fields):
        """Uploads a definition without hosts and without an endpoint."""
        cluster, file = edge_cluster([control_plane([])], **fields), self.lab.directory / "cluster.yaml"
        del cluster["spec"]["network"]["controlPlaneEndpoint"]
        file.write_text(documents([cluster]))
        self.upload("Upload a definition", file)

    def create(self, hosts: list[Host], values: dict):
        """Creates the cluster, and waits until all of its hosts run the hub."""
        self.page.click("Cluster", "Create the cluster")
        self.page.submit({host.name: True for host in hosts} | values, "Create")
        self.page.see("is being created")
        self.page.inspect("provisioning")
        self.expect_hubs(hosts)
        self.connect()
        self.test.expect_green([host.name for host in hosts], PROVISIONING)

    def expect_hubs(self, hosts: list[Host]):
        for host in hosts:
            self.visit(host)
            self.expect(
                "State Running",
                f"On {', '.join(host.address for host in hosts)}, and at {HUB_URL}",
                seconds=PROVISIONING,
            )

    def connect(self, at_virtual_ip: bool = True):
        """Makes the lab a client of the site's hub and cluster, with the kubeconfigs of the local UI."""
        hub = Hub(self.lab.directory, HUB_PORT)
        hub.kubeconfig = self.page.download("Kubeconfig of the hub", "hub.kubeconfig")
        settings = json.loads(hub.kubeconfig.read_text())
        server = settings["clusters"][0]["cluster"]
        if at_virtual_ip:
            server["server"] = HUB_URL
            hub.kubeconfig.write_text(json.dumps(settings))
        hub.url, hub.api, hub.ca = HUB_URL, API(hub.kubeconfig), self.lab.directory / "hub-ca.pem"
        hub.ca.write_bytes(base64.b64decode(server["certificate-authority-data"]))
        self.lab.hub = hub
        # The hub has just restarted, and the browser would not wait until the site has reconnected.
        self.test.expect(
            "the site issues kubeconfigs", lambda: (bool(hub.corbel("cluster", "kubeconfig", CLUSTER)), "")
        )
        self.lab.site = API(self.page.download("Kubeconfig of the cluster", "cluster.kubeconfig"))

    def propose(self, release: dict) -> dict:
        spec = self.lab.cluster()["spec"] | {"profiles": [{"name": PROFILE, "version": release["version"]}]}
        return self.test.propose([resource("EdgeCluster", CLUSTER, spec)])

    def approve(self, update: dict, host: Host, values: dict):
        """Goes from a host's local UI to the console, and approves an update of the system there."""
        page = self.page
        self.test.expect_forecast(update)
        self.visit(host)
        page.click("Set the console's password")
        [code] = page.texts(".code-block code")
        page.click("Open the console")
        page.url = f"https://{host.address}:{HUB_PORT}"
        page.submit({"One-time code": code, "Password": PASSWORD, "Repeat the password": PASSWORD}, "Set the password")
        page.open(f"/updates/default/{name(update)}")
        page.see("Repave", "Impact")
        page.submit(values, "Approve this change")
        page.see("The change is approved")
        # The page is live, and would log errors while its hub restarts.
        page.driver.get("about:blank")
