# The profile of an appliance's own cluster. The hub is part of the system, and needs no layer.
# `build` replaces 1.0.0 and KUBERNETES with the versions that it builds.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: appliance-1.0.0
spec:
  profileName: appliance
  description: A system with the hub, Kubernetes by kubeadm, and Flannel.
  type: infra
  version: 1.0.0
  layers:
    - {name: os, type: os, pack: {name: appliance, version: 1.0.0}}
    - {name: k8s, type: k8s, pack: {name: edge-k8s, version: KUBERNETES}}
    - name: cni
      type: cni
      pack: {name: flannel, version: v0.27.4, registry: flannel}
      values: |
        pack:
          namespace: kube-flannel
        charts:
          flannel:
            # Must equal spec.network.podCIDR in cluster.yaml.
            podCidr: 10.244.0.0/16
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: flannel}
spec:
  url: https://flannel-io.github.io/flannel
  repositories: [flannel]
