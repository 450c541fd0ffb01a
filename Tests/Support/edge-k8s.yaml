# Stands for the pack that `corbel image kubernetes` writes, in the tests of examples/.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: edge-k8s-1.33.6
spec:
  name: edge-k8s
  displayName: Kubernetes
  description: Kubernetes, set up by kubeadm.
  version: 1.33.6
  layer: k8s
  images:
    - registry.k8s.io/coredns/coredns:v1.12.0
    - registry.k8s.io/etcd:3.5.24-0
    - registry.k8s.io/kube-apiserver:v1.33.6
    - registry.k8s.io/kube-controller-manager:v1.33.6
    - registry.k8s.io/kube-proxy:v1.33.6
    - registry.k8s.io/kube-scheduler:v1.33.6
    - registry.k8s.io/pause:3.10
  values: |
    options:
      kubernetes:
        # The name under which `corbel image kubernetes` pushes the image. Its version must be the pack's.
        uri: corbel/edge-k8s:1.33.6
