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
