# What the site's clients call: the lab's web application through Traefik, and the cluster's DNS.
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
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: shop, namespace: web}
            spec:
              ingressClassName: traefik
              rules:
                - http:
                    paths:
                      - path: /
                        pathType: Prefix
                        backend:
                          service:
                            name: web
                            port: {name: http}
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
