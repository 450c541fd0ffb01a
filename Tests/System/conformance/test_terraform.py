"""The modules in packaging/terraform, with OpenTofu and the stock providers."""

import json
import shutil
import ssl
import urllib.request

import pytest
import yaml

from corbel_dev.lab.shell import PROJECT, LabError, run
from corbel_dev.lab.tofu import MODULES, Tofu

EXAMPLES = PROJECT / "examples"
KINDS = "edgeclusters,clusterprofiles,registrationtokens"
CLUSTER = "module.cluster.kubernetes_manifest.this"
EXPIRES = "2100-01-01T00:00:00Z"
POOL = {"name": "main", "role": "control-plane", "hosts": ["host-1"]}
SPEC = {"profiles": [{"name": "base", "version": "1.0.0"}], "pools": [POOL]}
LAYER = {"name": "web", "type": "addon", "pack": {"name": "web", "version": "1.0.0"}}
PROFILE = {"type": "add-on", "version": "1.0.0", "layers": [LAYER]}


@pytest.fixture
def example(hub, namespace, tmp_path):
    """A copy of examples/terraform. The project has no PackRegistries, so the hub downloads nothing."""
    shutil.copytree(EXAMPLES, tmp_path / "examples", ignore=shutil.ignore_patterns(".terraform*", "*.tf?*"))
    shutil.copytree(MODULES, tmp_path / "packaging/terraform")
    tofu = Tofu(tmp_path / "examples/terraform")
    variables = {"kubeconfig": str(hub.kubeconfig), "namespace": namespace, "token_expires": EXPIRES}
    (tofu.directory / "terraform.tfvars.json").write_text(json.dumps(variables))
    tofu.init()
    return tofu


@pytest.fixture
def configured(hub, namespace, tmp_path):
    """A function that makes one module the whole configuration, and keeps the state."""

    def configure(kind: str, kubeconfig=hub.kubeconfig, **inputs) -> Tofu:
        tofu = Tofu(tmp_path)
        tofu.configure(kubeconfig, module={kind: tofu.module(kind, namespace=namespace, **inputs)})
        return tofu

    return configure


def stored(kubectl, kind: str, spec: dict) -> dict:
    """Returns a spec with the hub's defaults."""
    manifest = {"apiVersion": "corbel.dev/v1alpha1", "kind": kind, "metadata": {"name": "a"}, "spec": spec}
    return kubectl.json("create", "--dry-run=server", "-f", "-", stdin=manifest)["spec"]


def edit(path, old: str, new: str):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def register(hub, name: str, token: str):
    signing_request = run(
        "openssl",
        "req",
        "-new",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:P-256",
        "-noenc",
        "-keyout",
        "/dev/null",
        "-subj",
        f"/CN={name}",
    )
    body = json.dumps({"name": name, "signingRequest": signing_request, "token": token}).encode()
    url = f"{hub.url}/registration/v1alpha1/hosts"
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    urllib.request.urlopen(request, context=ssl.create_default_context(cafile=hub.ca)).close()


def test_format(example):
    example("fmt", "-check", "-recursive", "../..")


def test_apply_update_and_destroy(example, hub, new_kubectl):
    site = stored(new_kubectl, "EdgeCluster", yaml.safe_load((EXAMPLES / "site.yaml").read_text())["spec"])
    output = example.apply()
    assert new_kubectl.json("get", "edgecluster", "shop-1")["spec"] == site
    token = example("output", "-raw", "token")
    assert token.partition(".")[2] not in output + example("show") + new_kubectl("get", KINDS, "-o", "json")
    register(hub, "host-1", token)
    assert new_kubectl.json("get", "edgehost", "host-1")["metadata"]["labels"]["site"] == "shop-1"
    assert example.plan() == {}

    edit(example.directory / "main.tf", '192.0.2.120"', '192.0.2.120", ingressReplicas = 3')
    edit(example.directory / "main.tf", "maxUses = 3", "revoked = true")
    edit(example.directory / "../profiles/infrastructure.yaml", "default: 110", "default: 200")
    assert list(example.plan().values()) == 3 * ["update"]
    example.apply()
    assert new_kubectl.json("get", "edgecluster", "shop-1")["spec"]["variables"]["ingressReplicas"] == "3"
    assert new_kubectl.json("get", "clusterprofile", "infrastructure")["spec"]["variables"][1]["default"] == 200
    with pytest.raises(urllib.error.HTTPError, match="401"):
        register(hub, "host-2", token)
    assert example.plan() == {}

    example.apply("-destroy")
    assert new_kubectl("get", KINDS, "-o", "name") == ""


def test_import_and_drift(example, new_kubectl, namespace):
    files = ["-f", EXAMPLES / "profiles/infrastructure.yaml", "-f", EXAMPLES / "site.yaml"]
    new_kubectl("apply", "--server-side", *files)
    before = new_kubectl.json("get", "edgecluster", "shop-1")
    # The object need not match the configuration.
    pools = [POOL | {"name": "control-plane"}]
    new_kubectl("patch", "edgecluster", "shop-1", "--type=merge", "-p", json.dumps({"spec": {"pools": pools}}))
    profile = 'module.profile["infrastructure"].kubernetes_manifest.this'
    imports = [
        {"to": address, "id": f"apiVersion=corbel.dev/v1alpha1,kind={kind},namespace={namespace},name={name}"}
        for address, kind, name in [(profile, "ClusterProfile", "infrastructure"), (CLUSTER, "EdgeCluster", "shop-1")]
    ]
    (example.directory / "import.tf.json").write_text(json.dumps({"import": imports}))
    example.apply()
    after = new_kubectl.json("get", "edgecluster", "shop-1")
    assert (after["metadata"]["uid"], after["spec"]) == (before["metadata"]["uid"], before["spec"])
    assert example.plan() == {}

    drift = {"spec": {"variables": {"loadBalancerAddresses": "192.0.2.1-192.0.2.2"}}}
    new_kubectl("patch", "edgecluster", "shop-1", "--type=merge", "-p", json.dumps(drift))
    example.apply()
    assert "192.0.2.120" in new_kubectl("get", "edgecluster", "shop-1", "-o", "jsonpath={.spec.variables}")


WORKERS = {"name": "workers", "role": "worker", "hosts": ["host-2"], "taints": [{"key": "gpu", "effect": "NoSchedule"}]}
FIRST_LAYER = LAYER | {"name": "db", "pack": {"name": "db", "version": "1.0.0"}, "values": "a: 1"}
PROBE = {"name": "a", "object": {"apiVersion": "v1", "kind": "Pod", "path": "misplaced"}}
WINDOWS = [{"start": "02:00", "duration": "90m"}]
VERSIONS = {
    "cluster": (
        "EdgeCluster",
        [
            SPEC,
            SPEC
            | {
                "pools": [POOL | {"taints": []}, WORKERS],
                "variables": {"a": "1"},
                "update": {"timeZone": "Europe/Berlin", "windows": WINDOWS},
            },
            SPEC | {"update": {"timeZone": "Asia/Tokyo", "windows": WINDOWS}},
            SPEC | {"profiles": [{"name": "base", "version": "latest"}], "update": {"approval": "Automatic"}},
            SPEC,
        ],
    ),
    "profile": (
        "ClusterProfile",
        [
            PROFILE,
            PROFILE
            | {
                "layers": [FIRST_LAYER, LAYER],
                "variables": [{"name": "a", "default": "text"}, {"name": "b", "format": "number", "default": 1}],
            },
            PROFILE | {"variables": [{"name": "b", "format": "number", "default": 1}]},
            PROFILE,
        ],
    ),
}


@pytest.mark.parametrize("module", VERSIONS)
def test_fields_are_added_and_removed_in_place(configured, new_kubectl, module):
    kind, specs = VERSIONS[module]
    results = [stored(new_kubectl, kind, spec) for spec in specs]
    for spec, expected, labels in zip(specs, results, [{}, {"a": "1"}, {"b": "2"}, {}, {}]):
        tofu = configured(module, name="a", spec=spec, labels=labels)
        assert " 0 destroyed" in tofu.apply()
        found = new_kubectl.json("get", kind, "a")
        assert (found["spec"], found["metadata"].get("labels", {})) == (expected, labels)
        assert tofu.plan() == {}


def test_a_provider(configured, new_kubectl):
    template = {"image": "system", "network": "site"}
    pools = [
        {"name": "main", "role": "control-plane", "replicas": 1, "machineTemplate": template},
        {
            "name": "workers",
            "role": "worker",
            "minReplicas": 0,
            "maxReplicas": 3,
            "machineTemplate": template,
            "autoscaling": {},
        },
    ]
    infrastructure = {"provider": "Webhook", "endpoint": "https://127.0.0.1:1", "credentialsFrom": {"name": "lab"}}
    spec = SPEC | {"pools": pools, "infrastructure": infrastructure}
    expected = stored(new_kubectl, "EdgeCluster", spec)
    manual = [{key: value for key, value in pool.items() if key != "autoscaling"} for pool in pools]
    for version in [spec | {"pools": manual}, spec]:
        tofu = configured("cluster", name="a", spec=version, credentials={"token": "correct-horse"})
        assert "correct-horse" not in tofu.apply()
    assert new_kubectl.json("get", "edgecluster", "a")["spec"] == expected
    assert list(new_kubectl.json("get", "secret", "lab")["data"]) == ["token"]
    assert tofu.plan() == {}


def test_a_profile_in_use_is_replaced(hub, new_kubectl, namespace, tmp_path):
    """The cluster also has inputs that are null, and one that is unknown until the apply."""
    tofu = Tofu(tmp_path)
    spec = SPEC | {
        "profiles": [*SPEC["profiles"], "${module.profile.reference}"],
        "update": {"timeZone": None, "drainTimeout": None},
        "variables": {"unset": None, "late": "${terraform_data.late.output}"},
    }
    profile = PROFILE | {"profileName": "web", "version": "${var.release}"}
    tofu.configure(
        hub.kubeconfig,
        variable={"release": {"default": "1.1.0"}},
        resource={"terraform_data": {"late": {"input": "${var.release}"}}},
        module={
            "profile": tofu.module("profile", namespace=namespace, name="web-${var.release}", spec=profile),
            "cluster": tofu.module("cluster", namespace=namespace, name="a", spec=spec),
        },
    )
    tofu.apply("-var=release=1.0.0")
    in_use = "--for=jsonpath={.metadata.finalizers[0]}=corbel.dev/used-by-cluster"
    new_kubectl("wait", in_use, "clusterprofile/web-1.0.0")
    assert " 1 destroyed" in tofu.apply(timeout=90)
    assert new_kubectl("get", "clusterprofiles", "-o", "jsonpath={.items[*].metadata.name}") == "web-1.1.0"
    assert new_kubectl.json("get", "edgecluster", "a")["spec"]["variables"] == {"late": "1.1.0"}
    assert tofu.plan() == {}
    tofu.apply("-destroy")
    assert new_kubectl("get", KINDS, "-o", "name") == ""


def test_a_new_object_with_defaults_fails_once(configured):
    """A limit of the provider, which the guide describes."""
    configured("cluster", name="a", spec=SPEC).apply()
    tofu = configured("cluster", name="a", spec=SPEC | {"network": {"podCIDR": "10.244.0.0/16"}})
    with pytest.raises(LabError, match="inconsistent result"):
        tofu.apply()
    assert tofu.plan() == {}


@pytest.mark.parametrize(
    "module, inputs, field",
    [
        ("cluster", {"name": "a", "spec": SPEC | {"pools": [POOL | {"spare": ["host-2"]}]}}, "pools.0.spare"),
        ("cluster", {"name": "a", "spec": SPEC | {"update": {"window": WINDOWS}}}, "window"),
        ("profile", {"name": "a", "spec": PROFILE | {"layers": [LAYER | {"readyToProceed": [PROBE]}]}}, "object.path"),
        ("registration-token", {"spec": {"expires": EXPIRES, "max_uses": 1}}, "max_uses"),
        ("registration-token", {"spec": {"expires": EXPIRES, "secretDigest": 64 * "0"}}, "secretDigest"),
    ],
)
def test_no_input_is_ignored(configured, module, inputs, field):
    tofu = configured(module, **inputs)
    with pytest.raises(LabError, match=field):
        tofu.plan()


def test_a_timeout_does_not_replace_the_cluster(hub, namespace, tmp_path):
    tofu = Tofu(tmp_path)
    tofu.configure(
        hub.kubeconfig,
        module={
            "cluster": tofu.module("cluster", namespace=namespace, name="a", spec=SPEC),
            "wait": tofu.module("wait", cluster="${module.cluster.id}", kubeconfig=str(hub.kubeconfig), timeout="5s"),
        },
    )
    with pytest.raises(LabError, match=r"timed\s+out\s+waiting"):
        tofu.apply()
    assert tofu.plan() == {"module.wait.terraform_data.ready": "replace"}


def test_the_roles_in_the_guide(configured, new_kubectl, namespace, tmp_path):
    settings = new_kubectl.json("config", "view", "--raw", "--flatten")
    settings["users"][0]["user"]["as"] = namespace
    (tmp_path / "kubeconfig").write_text(json.dumps(settings))
    tofu = configured("cluster", tmp_path / "kubeconfig", name="a", spec=SPEC)
    new_kubectl("create", "rolebinding", "terraform", "--clusterrole=edit", f"--user={namespace}")
    with pytest.raises(LabError, match="customresourcedefinitions"):
        tofu.plan()
    new_kubectl("create", "clusterrole", namespace, "--verb=list", "--resource=customresourcedefinitions")
    new_kubectl("create", "clusterrolebinding", namespace, f"--clusterrole={namespace}", f"--user={namespace}")
    tofu.apply()
