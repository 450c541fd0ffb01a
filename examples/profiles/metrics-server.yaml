# The resource usage of pods and nodes, for `kubectl top` and for autoscalers.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: metrics-server
spec:
  description: The Kubernetes Metrics Server.
  type: add-on
  version: 1.0.0
  layers:
    - name: metrics-server
      type: addon
      pack: {name: metrics-server, version: 3.13.0, registry: metrics-server}
      values: |
        charts:
          metrics-server:
            # With kubeadm's defaults, kubelets sign their serving certificates themselves.
            args: [--kubelet-insecure-tls]
