apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: edge-k8s-1.34.3
spec:
  name: edge-k8s
  displayName: Kubernetes
  description: Unmodified Kubernetes, set up by kubeadm, with settings for hosts that share one machine.
  version: 1.34.3
  layer: k8s
  values: |
    cluster:
      config:
        clusterConfiguration:
          etcd:
            local:
              # The version in Debian 13, from which the lab's image is made.
              imageTag: 3.5.16-0
        kubeletConfiguration:
          # Hosts see the swap and the disk of the machine, which they neither own nor can free.
          failSwapOn: false
          imageGCHighThresholdPercent: 100
          evictionHard:
            memory.available: 100Mi
            nodefs.available: 200Mi
            imagefs.available: 200Mi
        kubeProxyConfiguration:
          # Only the machine's own network namespace can change the size of the conntrack table.
          conntrack:
            maxPerCore: 0
