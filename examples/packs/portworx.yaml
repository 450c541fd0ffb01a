# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
# The source names no version of Portworx; 3.5.0 is our choice.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: portworx-3.5.0
  annotations:
    corbel.dev/sample: A sample of Portworx; it carries a small workload and none of the product.
spec:
  name: portworx
  displayName: Portworx
  description: Storage that is replicated between hosts.
  version: 3.5.0
  layer: csi
  values: |
    image: registry.k8s.io/pause:3.10
    replication: 3
  manifests:
    - name: storage
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: portworx
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: portworx-config
          namespace: portworx
        data:
          replication: '{{ .corbel.pack.portworx.replication }}'
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata:
          name: portworx
          namespace: portworx
          labels:
            app.kubernetes.io/name: portworx
        spec:
          selector:
            matchLabels:
              app.kubernetes.io/name: portworx
          template:
            metadata:
              labels:
                app.kubernetes.io/name: portworx
            spec:
              tolerations:
                - operator: Exists
              containers:
                - name: portworx
                  image: {{ .corbel.pack.portworx.image }}
                  envFrom:
                    - configMapRef:
                        name: portworx-config
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: portworx-operator
          namespace: portworx
          labels:
            app.kubernetes.io/name: portworx-operator
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: portworx-operator
          template:
            metadata:
              labels:
                app.kubernetes.io/name: portworx-operator
            spec:
              containers:
                - name: portworx-operator
                  image: {{ .corbel.pack.portworx.image }}
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
