# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: cni-cilium-oss-1.18.4
  annotations:
    corbel.dev/sample: A sample of Cilium; it carries a small workload and none of the product.
spec:
  name: cni-cilium-oss
  displayName: Cilium
  description: The network of pods, by eBPF.
  version: 1.18.4
  layer: cni
  values: |
    image: registry.k8s.io/pause:3.10
    mtu: 1500
    operator:
      replicas: 1
    hubble:
      enabled: false
  manifests:
    - name: agent
      content: |
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: cilium-config
          namespace: kube-system
        data:
          mtu: '{{ .corbel.pack.cni-cilium-oss.mtu }}'
          enable-hubble: '{{ .corbel.pack.cni-cilium-oss.hubble.enabled }}'
          cluster-name: '{{ .corbel.system.cluster.name }}'
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata:
          name: cilium
          namespace: kube-system
          labels:
            app.kubernetes.io/name: cilium
        spec:
          selector:
            matchLabels:
              app.kubernetes.io/name: cilium
          template:
            metadata:
              labels:
                app.kubernetes.io/name: cilium
            spec:
              # It provides the network of other pods, and needs none itself.
              hostNetwork: true
              tolerations:
                - operator: Exists
              volumes:
                - name: networks
                  hostPath:
                    path: /etc/cni/net.d
              containers:
                - name: cilium
                  image: {{ .corbel.pack.cni-cilium-oss.image }}
                  envFrom:
                    - configMapRef:
                        name: cilium-config
                  volumeMounts:
                    - name: networks
                      mountPath: /host/etc/cni/net.d
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
    - name: operator
      content: |
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: cilium-operator
          namespace: kube-system
          labels:
            app.kubernetes.io/name: cilium-operator
        spec:
          replicas: {{ .corbel.pack.cni-cilium-oss.operator.replicas }}
          selector:
            matchLabels:
              app.kubernetes.io/name: cilium-operator
          template:
            metadata:
              labels:
                app.kubernetes.io/name: cilium-operator
            spec:
              containers:
                - name: cilium-operator
                  image: {{ .corbel.pack.cni-cilium-oss.image }}
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
  images:
    - registry.k8s.io/pause:3.10
