# Kubernetes, set up by kubeadm. `corbel image kubernetes` writes such a pack; this one adds a setting.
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
  # Bundles carry these images. For another version, take them from its `kubeadm config images list`.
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
    cluster:
      # kubeadm's own configuration documents, by name.
      config:
        clusterConfiguration:
          apiServer:
            extraArgs:
              - name: profiling
                value: "false"
