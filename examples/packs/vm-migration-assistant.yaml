# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: vm-migration-assistant-4.8.8
  annotations:
    corbel.dev/sample: A sample of VM Migration Assistant; it carries a small workload and none of the product.
spec:
  name: vm-migration-assistant
  displayName: VM Migration Assistant
  description: Brings virtual machines from other platforms.
  version: 4.8.8
  layer: addon
  values: |
    image: registry.k8s.io/pause:3.10
    warmMigration: true
  manifests:
    - name: assistant
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: vm-migration
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: vm-migration-config
          namespace: vm-migration
        data:
          warmMigration: '{{ .corbel.pack.vm-migration-assistant.warmMigration }}'
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: vm-migration-assistant
          namespace: vm-migration
          labels:
            app.kubernetes.io/name: vm-migration-assistant
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: vm-migration-assistant
          template:
            metadata:
              labels:
                app.kubernetes.io/name: vm-migration-assistant
            spec:
              containers:
                - name: vm-migration-assistant
                  image: {{ .corbel.pack.vm-migration-assistant.image }}
                  envFrom:
                    - configMapRef:
                        name: vm-migration-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
