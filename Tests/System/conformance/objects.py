"""Minimal objects for the tests."""


def config_map(name: str, data: dict, **metadata) -> dict:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name} | metadata, "data": data}


def host(name: str, **metadata) -> dict:
    """One of Corbel's own kinds, which is served like a custom resource with a status of its own."""
    return {"apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": {"name": name} | metadata, "spec": {}}


def machine_deployment(name: str, replicas: int) -> dict:
    """A kind that can be scaled. Its cluster does not exist, so no controller acts on it."""
    labels = {"pool": name}
    reference = {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "HostMachineTemplate", "name": name}
    machine = {"clusterName": "nowhere", "bootstrap": {"dataSecretName": "none"}, "infrastructureRef": reference}
    return {
        "apiVersion": "cluster.x-k8s.io/v1beta2",
        "kind": "MachineDeployment",
        "metadata": {"name": name},
        "spec": {
            "clusterName": "nowhere",
            "replicas": replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": machine},
        },
    }


def role(name: str, verbs: list, resources: list, group: str = "", **limits) -> dict:
    rule = {"apiGroups": [group], "resources": resources, "verbs": verbs} | limits
    return {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": name}, "rules": [rule]}


def binding(name: str, role: str, user: str) -> dict:
    group = "rbac.authorization.k8s.io"
    return {
        "apiVersion": f"{group}/v1",
        "kind": "RoleBinding",
        "metadata": {"name": name},
        "roleRef": {"apiGroup": group, "kind": "Role", "name": role},
        "subjects": [{"apiGroup": group, "kind": "User", "name": user}],
    }
