# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: metallb-0.15.2
  annotations:
    corbel.dev/sample: A sample of MetalLB; it carries a small workload and none of the product.
spec:
  name: metallb
  displayName: MetalLB
  description: Addresses for services of type LoadBalancer, by ARP and NDP.
  version: 0.15.2
  layer: addon
  values: |
    image: registry.k8s.io/pause:3.10
    addresses: ""
    speaker:
      logLevel: info
  manifests:
    - name: metallb
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: metallb-system
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: metallb-config
          namespace: metallb-system
        data:
          addresses: '{{ .corbel.pack.metallb.addresses }}'
          logLevel: '{{ .corbel.pack.metallb.speaker.logLevel }}'
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: metallb-controller
          namespace: metallb-system
          labels:
            app.kubernetes.io/name: metallb-controller
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: metallb-controller
          template:
            metadata:
              labels:
                app.kubernetes.io/name: metallb-controller
            spec:
              containers:
                - name: metallb-controller
                  image: {{ .corbel.pack.metallb.image }}
                  envFrom:
                    - configMapRef:
                        name: metallb-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata:
          name: metallb-speaker
          namespace: metallb-system
          labels:
            app.kubernetes.io/name: metallb-speaker
        spec:
          selector:
            matchLabels:
              app.kubernetes.io/name: metallb-speaker
          template:
            metadata:
              labels:
                app.kubernetes.io/name: metallb-speaker
            spec:
              tolerations:
                - operator: Exists
              containers:
                - name: metallb-speaker
                  image: {{ .corbel.pack.metallb.image }}
                  envFrom:
                    - configMapRef:
                        name: metallb-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
