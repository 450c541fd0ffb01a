# The definition of an appliance's own cluster. The local UI asks for its hosts and its virtual IP.
apiVersion: corbel.dev/v1alpha1
kind: EdgeCluster
metadata:
  name: appliance
spec:
  profiles:
    - {name: appliance, version: 1.0.0}
  network:
    podCIDR: 10.244.0.0/16
  pools:
    - {name: control-plane, role: control-plane, taints: []}
