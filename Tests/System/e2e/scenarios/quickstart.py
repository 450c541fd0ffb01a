"""The README's five commands lead to a site that runs an application, and the next guides work there.

../first_site/differences.yaml lists how this site differs from a user's."""

import json
from pathlib import Path

from corbel_dev.lab import containers, mirrors, programs
from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.shell import PROJECT
from corbel_dev.versions import VERSIONS

from .. import ports
from ..first_site import operator
from ..first_site.operator import GUIDE, Operator
from ..scenario import Scenario

ON_REQUEST = True
STARTS_ITS_HUB = True
NEXT_GUIDES = ["deploy-an-application", "back-up-a-cluster", "use-a-cluster-template", "share-packs-and-profiles"]
NGINX_CONFIGURATION = b"""daemon off; user nobody nogroup; pid /pid; error_log stderr; events {}
http { access_log off; server { listen 80; return 200; } }"""
DENY_ALL = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "NetworkPolicy",
    "metadata": {"name": "deny-all"},
    "spec": {"podSelector": {}, "policyTypes": ["Ingress"]},
}


def blocker() -> str:
    return "" if programs.CONTENT else "needs `CONTENT=DIR`"


def prepare(directory: Path):
    operator.prepare(directory)


def run(test: Scenario):
    with mirrors.serving(test.lab.directory / "mirrors", operator.versions()):
        root = Operator(test)
        readme = (PROJECT / "README.md").read_text()
        test.check("the guide has the README's five commands", [each in readme for each in root.commands] == 5 * [True])
        root.install()
        root.init()
        root.boot_hosts(3)
        create_cluster(test, root)
        check_application(test, root)
        check_hosts(test)
        check_requests(test)
        check_pod_security(test, root)
        follow_next_guides(test, root)
        check_bundle(test, root)


def create_cluster(test: Scenario, root: Operator):
    root.type(root.commands[3])
    test.check("kubectl shows three ready nodes", root.type(root.commands[4]).count(" Ready ") == 3)
    test.expect_green()
    versions = json.loads(root.shell(f"corbel connect {CLUSTER} -- kubectl version --output json 2> /dev/null"))
    test.check(
        "that kubectl fits the cluster", versions["clientVersion"]["minor"] == versions["serverVersion"]["minor"]
    )
    test.expect(
        "metrics-server has the usage of each node",
        lambda: (len(test.lab.site.items("/apis/metrics.k8s.io/v1beta1/nodes")) == 3, ""),
    )


def check_application(test: Scenario, root: Operator):
    site = test.lab.site
    test.say(root.follow(GUIDE, "Run an application"))

    def starts(count: int):
        page = root.shell("curl --silent --max-time 5 http://192.0.2.20/ || true")
        return page.count("started") == count, page

    test.expect("the application answers on the site's network", lambda: starts(1))
    site.kubectl("delete", "pods", "--selector", "app=hello")
    test.expect("its next pod finds the data on the volume", lambda: starts(2))
    site.kubectl("create", "-f", "-", input=json.dumps(DENY_ALL))
    test.expect("a NetworkPolicy keeps requests away", lambda: starts(0))
    site.kubectl("delete", "networkpolicy", "deny-all")
    test.expect("they arrive again without it", lambda: starts(2))


def check_hosts(test: Scenario):
    wanted = {
        "kubeletVersion": f"v{VERSIONS.version('kubernetes')}",
        "containerRuntimeVersion": f"containerd://{VERSIONS.version('containerd')}",
        "osImage": f"Debian GNU/Linux {VERSIONS.version('debian')} ({mirrors.SUITE})",
    }
    found = [{key: field(node, "status", "nodeInfo", key) for key in wanted} for node in test.lab.nodes()]
    test.check("the nodes run the default versions", found == 3 * [wanted], found)
    for host in test.lab.hosts.values():
        ports.check(test, host.name, host.run(*ports.COMMAND))


def check_requests(test: Scenario):
    """`reference-site` shows why: a BestEffort pod stops responding while its host is busy with an update."""
    for name in ("traefik", "metallb"):
        pods = test.lab.site.items(f"/api/v1/pods?labelSelector=app.kubernetes.io/name={name}")
        classes = {field(pod, "status", "qosClass") for pod in pods}
        test.check(f"the pods of {name} request resources", classes == {"Burstable"}, classes)


def check_pod_security(test: Scenario, root: Operator):
    pod = "kubectl run root --image=busybox --privileged --dry-run=server"
    output = root.shell(f"corbel connect {CLUSTER} -- {pod} || true")
    test.check("the cluster refuses a privileged pod", 'violates PodSecurity "baseline' in output, output)


def follow_next_guides(test: Scenario, root: Operator):
    nginx = containers.nginx_image()
    nginx.layers.append({"nginx.conf": NGINX_CONFIGURATION, "var/lib/nginx/empty": b""})
    nginx.config["Cmd"] = ["nginx", "-e", "stderr", "-c", "/nginx.conf"]
    containers.write_layout(root.home / "nginx", nginx)
    root.shell("corbel image push nginx docker.io/library/nginx:1.27")
    root.shell("ln -s /usr/lib/corbel/kubectl ~/bin")
    root.shell("corbel hub kubeconfig | install -D -m 600 /dev/stdin ~/.kube/config")
    page = root.shell(
        f"curl --silent --cacert /var/lib/corbel/pki/ca.pem https://{mirrors.HUB_NAME}:7443/docs/tutorial.html"
    )
    test.check("the hub serves the documentation", "make demo" in page)
    for guide in NEXT_GUIDES:
        root.follow(guide)
    test.expect(
        "the other project gets the profile",
        lambda: ("starter" in (seen := root.shell("corbel profile list -n north")), seen),
        600,
    )
    check_project(test, root, "north")
    root.type(f"corbel cluster remove-profile {CLUSTER} web --yes")


def check_bundle(test: Scenario, root: Operator):
    installer = "installer-" + root.shell("corbel version --client").split()[-1]
    root.shell(
        f"corbel bundle create starter.tar --profile starter --installer {installer} --write-public-key starter.pub"
    )
    root.shell("corbel project create south; corbel init --from starter.tar -n south")
    check_project(test, root, "south")


def check_project(test: Scenario, root: Operator, project: str):
    root.shell(f"corbel installer download --out {project}.iso -n {project}")
    plan = root.shell(
        f"corbel cluster create kiosk -n {project} --hosts a --air-gapped --allow-unregistered --dry-run "
        "--set loadBalancerAddresses=192.0.2.40/32"
    )
    test.check(f"the project {project} has all that a site needs", "lacks" not in plan, plan)
