"""The reference site with Cilium in place of kube-proxy takes an OS upgrade and a change of Kubernetes' settings.

It needs the same images and charts as `reference-site`."""

from pathlib import Path

from corbel_dev.lab import releases
from corbel_dev.lab.api import name

from ..reference import bundle
from ..reference.site import Site
from ..scenario import NEXT_SYSTEM, Scenario

ON_REQUEST = True
EMPTY_HUB = True
SYSTEMS = [NEXT_SYSTEM]
# As in docs/reference/host-configuration.md.
VALUES = {
    "k8s": {"cluster": {"config": {"initConfiguration": {"skipPhases": ["addon/kube-proxy"]}}}},
    "cni": {
        "charts": {"cilium": {"kubeProxyReplacement": True, "k8sServiceHost": "127.0.0.1", "k8sServicePort": 6444}}
    },
}
blocker = releases.blocker


def prepare(directory: Path):
    bundle.create(directory, SYSTEMS)


def run(test: Scenario):
    site = Site(test, **VALUES)
    site.provision()
    site.store_data()
    site.expect_working()
    check_no_kube_proxy(test)
    site.upgrade_os(NEXT_SYSTEM, "B")
    test.say("a changed setting of kubelet runs `kubeadm upgrade`, which installs add-ons unless they are turned off")
    site.update(k8s={"cluster": {"config": {"kubeletConfiguration": {"maxPods": 100}}}})
    check_no_kube_proxy(test)


def check_no_kube_proxy(test: Scenario):
    found = [name(item) for item in test.lab.site.items("/apis/apps/v1/daemonsets")]
    test.check("the cluster has no kube-proxy", "kube-proxy" not in found, found)
