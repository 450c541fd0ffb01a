"""The packs and profiles of a chain of shops. They are rendered and planned, but never run."""

import hashlib
import json

KUBERNETES = {"2.3.0": "1.32.9", "2.4.0": "1.33.4", "2.5.0": "1.33.6"}
SYSTEM = {"2.3.0": "12.10.0", "2.4.0": "12.11.0", "2.5.0": "12.12.0"}

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: NAME
  namespace: default
spec:
  replicas: {{ .corbel.pack.NAME.replicas }}
  selector:
    matchLabels: {app: NAME}
  template:
    metadata:
      labels: {app: NAME}
    spec:
      containers:
        - name: NAME
          image: registry.example.com/NAME:VERSION
          args: ['--log-level={{ .corbel.pack.NAME.logLevel }}']
"""

VARIABLES = [
    {
        "name": "storeNumber",
        "displayName": "Store number",
        "description": "As on the receipts.",
        "required": True,
        "regex": "^[0-9]{4}$",
    },
    {
        "name": "currency",
        "displayName": "Currency",
        "default": "EUR",
        "inputType": "dropdown",
        "options": [{"value": "EUR"}, {"value": "CHF"}, {"value": "DKK"}],
    },
    {"name": "greeting", "displayName": "Greeting", "description": "At the top of a receipt.", "default": "Welcome"},
]
TILL_VALUES = """\
replicas: 2
logLevel: info
store: '{{ .corbel.var.storeNumber }}'
currency: '{{ .corbel.var.currency }}'
greeting: '{{ .corbel.var.greeting }}'
"""


def manifest(kind: str, name: str, spec: dict, **metadata) -> dict:
    return {"apiVersion": "corbel.dev/v1alpha1", "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def digest(text: str) -> str:
    return "sha256:" + hashlib.sha256(text.encode()).hexdigest()


def pack(name: str, version: str, layer: str, title: str, description: str, **spec) -> dict:
    return manifest(
        "Pack",
        f"{name}-{version}",
        {"name": name, "version": version, "layer": layer, "displayName": title, "description": description, **spec},
    )


def workload(name: str, version: str, layer: str, title: str, description: str) -> dict:
    content = DEPLOYMENT.replace("NAME", name).replace("VERSION", version)
    return pack(
        name,
        version,
        layer,
        title,
        description,
        values="replicas: 2\nlogLevel: warn\n",
        manifests=[{"name": "workload", "content": content}],
    )


def layer(name: str, kind: str, pack_name: str, version: str, values: str = "") -> dict:
    return {"name": name, "type": kind, "pack": {"name": pack_name, "version": version}, "values": values}


def profile(name: str, version: str, kind: str, description: str, layers: list[dict], **spec) -> dict:
    return manifest(
        "ClusterProfile",
        f"{name}-{version}",
        {"profileName": name, "version": version, "type": kind, "description": description, "layers": layers, **spec},
    )


def platform(version: str) -> list[dict]:
    """Returns a version of the infrastructure profile, with its system and its Kubernetes."""
    system, kubernetes = SYSTEM[version], KUBERNETES[version]
    image = f"options:\n  system:\n    uri: corbel/debian:{system}@{digest(system)}\n"
    kubelet = f"cluster:\n  config:\n    kubeletConfiguration:\n      maxPods: {150 if version == '2.5.0' else 110}\n"
    return [
        pack("debian", system, "os", "Debian 12", "The shops' operating system, with containerd.", values=image),
        pack("edge-k8s", kubernetes, "k8s", "Kubernetes", "Kubernetes by kubeadm, with etcd on the control plane."),
        profile(
            "shop-platform",
            version,
            "infra",
            "Debian, Kubernetes, the pod network and replicated storage.",
            [
                layer("os", "os", "debian", system),
                layer("kubernetes", "k8s", "edge-k8s", kubernetes, kubelet),
                layer("network", "cni", "cilium", "1.18.4"),
                layer("storage", "csi", "longhorn", "1.9.1"),
            ],
        ),
    ]


def objects() -> list[dict]:
    """Returns all packs, and then all profiles."""
    tills = {"3.1.0": "7.2.0", "3.2.0": "7.3.1"}
    found = [
        workload("cilium", "1.18.4", "cni", "Cilium", "The pod network, with network policies."),
        workload("longhorn", "1.9.1", "csi", "Longhorn", "Volumes that are replicated across a shop's hosts."),
        workload("ingress", "1.14.1", "addon", "Ingress", "Routes the requests of tills and scanners."),
        workload("prometheus", "3.5.0", "addon", "Prometheus", "Collects metrics, and keeps them for a week."),
        workload("signage", "2.0.3", "addon", "Digital signage", "Plays offers on the screens in a shop."),
        *(workload("till", version, "addon", "Point of sale", "The tills' back end.") for version in tills.values()),
        *(item for version in KUBERNETES for item in platform(version)),
        *(
            profile(
                "checkout",
                version,
                "add-on",
                "The point of sale behind an ingress.",
                [layer("ingress", "addon", "ingress", "1.14.1"), layer("till", "addon", "till", till, TILL_VALUES)],
                variables=VARIABLES,
            )
            for version, till in tills.items()
        ),
        profile(
            "monitoring",
            "1.0.0",
            "add-on",
            "Metrics of hosts and workloads.",
            [layer("prometheus", "addon", "prometheus", "3.5.0")],
        ),
        profile(
            "screens", "1.2.0", "add-on", "For shops with displays.", [layer("signage", "addon", "signage", "2.0.3")]
        ),
    ]
    return sorted(found, key=lambda item: item["kind"] != "Pack")


def documents(items: list[dict]) -> str:
    return "\n---\n".join(map(json.dumps, items))


def kiosk(system: str) -> list[dict]:
    """Returns a profile and its packs, whose only image is that of the system."""
    packs = [
        pack("kiosk-os", "1.0.0", "os", "System", "", values=f"options: {{system: {{uri: '{system}'}}}}"),
        pack("edge-k8s", "1.33.6", "k8s", "Kubernetes", "", values="metricsServer: {enabled: false}"),
        pack("routes", "1.0.0", "cni", "Routes", ""),
    ]
    specs = [item["spec"] for item in packs]
    layers = [layer(spec["layer"], spec["layer"], spec["name"], spec["version"]) for spec in specs]
    return [*packs, profile("kiosk", "1.0.0", "infra", "A kiosk.", layers)]
