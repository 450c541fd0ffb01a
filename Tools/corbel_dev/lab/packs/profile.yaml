# The profile of the lab's cluster. The packs `system` and `edge-k8s` are written by `corbel image`: see systems.py.
#
# The EdgeCluster needs `taints: []` in its control-plane pool. Without it, control-plane hosts run workloads only if
# they join a cluster that has no workers.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: lab-1.0.0
spec:
  profileName: lab
  description: Debian, Kubernetes by kubeadm, a bridge network, nginx and Prometheus.
  type: full
  version: 1.0.0
  layers:
    - {name: os, type: os, pack: {name: system, version: 1.0.0}}
    - {name: k8s, type: k8s, pack: {name: edge-k8s, version: 1.33.4}}
    - {name: cni, type: cni, pack: {name: bridge, version: 1.0.0}}
    - {name: web, type: addon, pack: {name: nginx, version: 1.0.0}}
    - {name: monitoring, type: addon, pack: {name: prometheus, version: 1.0.0}}
