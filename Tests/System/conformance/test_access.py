"""Access control: roles and bindings, denials, `auth`, certificates; `config`."""

import base64
import re
import shutil
import subprocess

from .objects import binding, config_map, role


def denial(kubectl, verb: str, kind: str, name: str = "", group: str = "") -> str:
    """Returns the message with which Kubernetes denies a request."""
    resource = f"{kind}.{group}" if group else kind
    who = f'{resource} "{name}"' if name else resource
    return (
        f'Error from server (Forbidden): {who} is forbidden: User "ada" cannot {verb} resource "{kind}" in API group '
        f'"{group}" in the namespace "{kubectl.namespace}"\n'
    )


def test_without_a_role(kubectl):
    kubectl.apply(config_map("site", {}))
    ada = kubectl.acting_as("ada")
    assert ada.fails("get", "configmaps") == denial(kubectl, "list", "configmaps")
    assert ada.fails("get", "configmap", "site") == denial(kubectl, "get", "configmaps", "site")
    assert ada.fails("get", "edgehosts") == denial(kubectl, "list", "edgehosts", group="corbel.dev")
    assert ada.fails("delete", "configmap", "site") == denial(kubectl, "delete", "configmaps", "site")
    assert "cannot create resource" in ada.fails("create", "configmap", "more")


def test_a_role_grants_its_rules(kubectl):
    kubectl("create", "role", "reader", "--verb=get,list,watch", "--resource=configmaps,edgehosts.corbel.dev/status")
    kubectl("create", "rolebinding", "ada-reads", "--role=reader", "--user=ada")
    kubectl.apply(config_map("site", {}))
    ada = kubectl.acting_as("ada")
    assert ada("get", "configmaps", "-o", "name") == "configmap/site\n"
    assert "configmap/site\n" in ada("get", "configmaps", "-A", "-o", "name")
    assert "at the cluster scope" in ada.fails("get", "edgeclusters", "-A")
    assert ada.fails("label", "configmap", "site", "a=b") == denial(kubectl, "patch", "configmaps", "site")
    assert ada.fails("get", "edgehosts") == denial(kubectl, "list", "edgehosts", group="corbel.dev")
    assert kubectl.acting_as("bob").fails("get", "configmaps")


def test_cluster_roles(kubectl):
    name = kubectl.namespace
    kubectl("create", "clusterrole", name, "--verb=get", "--resource=namespaces", "--resource-name=default")
    kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", f"--group={name}")
    member = kubectl.acting_as("ada")
    assert member("get", "namespace", "default", f"--as-group={name}", "-o", "name") == "namespace/default\n"
    assert "cannot get" in member.fails("get", "namespace", "kube-system", f"--as-group={name}")


def test_one_object_by_name(kubectl):
    """A role for one name allows a user to watch that object: clients list and watch it by its name."""
    kubectl.apply(
        role("one", ["get", "list", "watch"], ["configmaps"], resourceNames=["mine"]),
        binding("ada", "one", "ada"),
        config_map("mine", {}),
        config_map("other", {}),
    )
    ada = kubectl.acting_as("ada")
    assert ada("get", "configmap", "mine", "-o", "name") == "configmap/mine\n"
    assert ada.fails("get", "configmaps") == denial(kubectl, "list", "configmaps")
    assert "cannot get" in ada.fails("get", "configmap", "other")
    with ada.follow("get", "configmap", "mine", "--watch", "-o", "jsonpath={.data}{'\\n'}") as watch:
        assert watch.line() == ""
        kubectl("patch", "configmap", "mine", "-p", '{"data": {"a": "1"}}')
        assert watch.line() == '{"a":"1"}'


def test_users_cannot_grant_more_than_they_have(kubectl):
    kubectl.apply(
        role("giver", ["create", "get", "patch"], ["roles", "rolebindings"], "rbac.authorization.k8s.io"),
        binding("ada", "giver", "ada"),
        role("secrets", ["get"], ["secrets"]),
    )
    ada = kubectl.acting_as("ada")
    error = ada.fails("create", "role", "more", "--verb=get", "--resource=secrets")
    assert "is attempting to grant RBAC permissions not currently held" in error
    assert '{APIGroups:[""], Resources:["secrets"], Verbs:["get"]}' in error
    assert "not currently held" in ada.fails("create", "rolebinding", "more", "--role=secrets", "--user=ada")
    ada("create", "role", "same", "--verb=create", "--resource=roles.rbac.authorization.k8s.io")


def test_can_i(kubectl):
    kubectl.apply(role("reader", ["get"], ["configmaps"]), binding("ada", "reader", "ada"))
    ada = kubectl.acting_as("ada")
    assert ada("auth", "can-i", "get", "configmaps") == "yes\n"
    ada.fails("auth", "can-i", "delete", "configmaps", "--quiet")
    ada.fails("auth", "can-i", "get", "machinedeployments.cluster.x-k8s.io", "--subresource=scale", "--quiet")
    assert kubectl("auth", "can-i", "*", "*", "--all-namespaces") == "yes\n"
    assert re.search(r"^configmaps +\[\] +\[\] +\[get\]$", ada("auth", "can-i", "--list"), re.MULTILINE)


def test_who_am_i(new_kubectl):
    whoami = new_kubectl.json("auth", "whoami")
    assert whoami["status"]["userInfo"]["groups"] == ["system:masters", "system:authenticated"]
    ada = new_kubectl.acting_as("ada").json("auth", "whoami", "--as-group=fleet")
    assert ada["status"]["userInfo"] == {"username": "ada", "groups": ["fleet", "system:authenticated"]}


def test_reconciled_roles(kubectl):
    """`auth reconcile` adds missing permissions to a role, and removes none."""
    kubectl.apply(role("reader", ["list"], ["configmaps"]))
    reader = role("reader", ["get"], ["configmaps"])
    reader["metadata"]["namespace"] = kubectl.namespace
    kubectl("auth", "reconcile", "-f", "-", stdin=reader)
    assert kubectl("get", "role", "reader", "-o", "jsonpath={.rules[*].verbs[*]}") == "list get"


def test_certificates_are_approved_and_denied(kubectl, tmp_path):
    subprocess.run(
        [
            "openssl",
            "req",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-subj",
            "/CN=ada",
            "-keyout",
            tmp_path / "key",
            "-out",
            tmp_path / "request",
        ],
        check=True,
        capture_output=True,
    )
    request = base64.b64encode((tmp_path / "request").read_bytes()).decode()
    for verb, outcome in [("approve", "Approved"), ("deny", "Denied")]:
        name = f"{kubectl.namespace}-{verb}"
        kubectl(
            "create",
            "-f",
            "-",
            stdin={
                "apiVersion": "certificates.k8s.io/v1",
                "kind": "CertificateSigningRequest",
                "metadata": {"name": name},
                "spec": {"request": request, "signerName": "example.com/nobody", "usages": ["client auth"]},
            },
        )
        kubectl("certificate", verb, name)
        assert kubectl("get", "csr", name, "-o", "jsonpath={.status.conditions[*].type}") == outcome


def test_config(kubectl, hub):
    assert kubectl("config", "current-context") == "corbel\n"
    assert hub.url in kubectl("config", "view", "--minify")


def test_bearer_tokens(new_kubectl, hub, tmp_path):
    """Uses only the current kubectl, since Debian's crashes when it writes a kubeconfig, whatever the server."""
    configured = new_kubectl.with_env(KUBECONFIG=str(shutil.copy(new_kubectl.kubeconfig, tmp_path / "config")))
    configured("config", "set-credentials", "bearer", f"--token={hub.token()}")
    configured("config", "set-context", "by-token", "--cluster=corbel", "--user=bearer")
    configured("config", "use-context", "by-token")
    assert configured("get", "namespace", "default", "-o", "name") == "namespace/default\n"
    configured("config", "set-credentials", "bearer", "--token=wrong")
    assert "You must be logged in to the server" in configured.fails("get", "namespaces")
