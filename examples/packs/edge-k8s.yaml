# Kubernetes, set up by kubeadm. The programs are in the system image, so the version must be the one that it contains.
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
    cluster:
      # kubeadm's own configuration documents, by name.
      config:
        clusterConfiguration:
          apiServer:
            extraArgs:
              - name: profiling
                value: "false"
