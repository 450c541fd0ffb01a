# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: prometheus-operator-80.4.2
  annotations:
    corbel.dev/sample: A sample of Prometheus Operator; it carries a small workload and none of the product.
spec:
  name: prometheus-operator
  displayName: Prometheus Operator
  description: Monitoring and alerting.
  version: 80.4.2
  layer: addon
  values: |
    image: registry.k8s.io/pause:3.10
    retention: 7d
    externalUrl: ""
  manifests:
    - name: monitoring
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: monitoring
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: prometheus-config
          namespace: monitoring
        data:
          retention: '{{ .corbel.pack.prometheus-operator.retention }}'
          externalUrl: '{{ .corbel.pack.prometheus-operator.externalUrl }}'
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: prometheus-operator
          namespace: monitoring
          labels:
            app.kubernetes.io/name: prometheus-operator
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: prometheus-operator
          template:
            metadata:
              labels:
                app.kubernetes.io/name: prometheus-operator
            spec:
              containers:
                - name: prometheus-operator
                  image: {{ .corbel.pack.prometheus-operator.image }}
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: prometheus
          namespace: monitoring
          labels:
            app.kubernetes.io/name: prometheus
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: prometheus
          template:
            metadata:
              labels:
                app.kubernetes.io/name: prometheus
            spec:
              containers:
                - name: prometheus
                  image: {{ .corbel.pack.prometheus-operator.image }}
                  envFrom:
                    - configMapRef:
                        name: prometheus-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
