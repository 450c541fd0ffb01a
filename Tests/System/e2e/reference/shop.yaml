# What the site's clients call: the lab's web application and the cluster's DNS, each at an address of MetalLB.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata: {name: shop}
spec:
  type: add-on
  version: 1.0.0
  layers:
    - name: web
      type: addon
      installPriority: 10
      pack: {name: nginx, version: 1.0.0}
      volumeSnapshots:
        - {name: orders, namespace: default, volumeSnapshotClassName: hostpath, retain: 10}
      manifests:
        - name: addresses
          content: |
            apiVersion: v1
            kind: Service
            metadata:
              name: shop
              namespace: web
              annotations: {metallb.io/loadBalancerIPs: 192.0.2.100}
            spec:
              type: LoadBalancer
              selector: {app.kubernetes.io/name: web}
              ports: [{port: 80}]
            ---
            apiVersion: v1
            kind: Service
            metadata:
              name: site-dns
              namespace: kube-system
              annotations: {metallb.io/loadBalancerIPs: 192.0.2.101}
            spec:
              type: LoadBalancer
              selector: {k8s-app: kube-dns}
              ports: [{port: 53, protocol: UDP}]
