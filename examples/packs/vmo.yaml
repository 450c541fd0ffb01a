# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: vmo-4.8.9
  annotations:
    corbel.dev/sample: A sample of Virtual Machine Orchestrator (VMO); it carries a small workload and none of the product.
spec:
  name: vmo
  displayName: Virtual Machine Orchestrator (VMO)
  description: Virtual machines as workloads.
  version: 4.8.9
  layer: addon
  values: |
    image: registry.k8s.io/pause:3.10
    parallelMigrations: 2
  manifests:
    - name: orchestrator
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: vm-system
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: vmo-config
          namespace: vm-system
        data:
          parallelMigrations: '{{ .corbel.pack.vmo.parallelMigrations }}'
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: virt-controller
          namespace: vm-system
          labels:
            app.kubernetes.io/name: virt-controller
        spec:
          replicas: 2
          selector:
            matchLabels:
              app.kubernetes.io/name: virt-controller
          template:
            metadata:
              labels:
                app.kubernetes.io/name: virt-controller
            spec:
              containers:
                - name: virt-controller
                  image: {{ .corbel.pack.vmo.image }}
                  envFrom:
                    - configMapRef:
                        name: vmo-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: virt-controller
          namespace: vm-system
        spec:
          minAvailable: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: virt-controller
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata:
          name: virt-handler
          namespace: vm-system
          labels:
            app.kubernetes.io/name: virt-handler
        spec:
          selector:
            matchLabels:
              app.kubernetes.io/name: virt-handler
          template:
            metadata:
              labels:
                app.kubernetes.io/name: virt-handler
            spec:
              containers:
                - name: virt-handler
                  image: {{ .corbel.pack.vmo.image }}
                  envFrom:
                    - configMapRef:
                        name: vmo-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
