# A sample of the pack of this name, with kubeadm's configuration. Hosts install Kubernetes by it, real ones too.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: edge-k8s-1.33.6
  annotations:
    corbel.dev/sample: A sample of Palette eXtended Kubernetes Edge (PXK-E); it installs Kubernetes' own release.
spec:
  name: edge-k8s
  displayName: Kubernetes
  description: Kubernetes, set up by kubeadm.
  version: 1.33.6
  layer: k8s
  values: |
    pack:
      palette:
        config:
          oidc:
            identityProvider: none
    cluster:
      # kubeadm's own configuration documents, by name.
      config:
        clusterConfiguration:
          apiServer:
            extraArgs:
              - name: profiling
                value: "false"
        kubeletConfiguration:
          maxPods: 110
    clientConfig: {}
