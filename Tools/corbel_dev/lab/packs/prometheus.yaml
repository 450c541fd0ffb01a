apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: prometheus-1.0.0
spec:
  name: prometheus
  displayName: Prometheus
  description: Scrapes the kubelets and CoreDNS, and listens on port 30090 of every node. Its data ends with its pod.
  version: 1.0.0
  layer: addon
  images:
    - corbel.dev/lab/prometheus:2.42.0
  values: |
    scrapeInterval: 30s
  manifests:
    - name: prometheus
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: monitoring
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata:
          name: prometheus
          namespace: monitoring
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata:
          name: prometheus
        rules:
          - apiGroups: [""]
            resources: [nodes/metrics]
            verbs: [get]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata:
          name: prometheus
        roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: ClusterRole
          name: prometheus
        subjects:
          - kind: ServiceAccount
            name: prometheus
            namespace: monitoring
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: prometheus
          namespace: monitoring
        data:
          prometheus.yml: |
            global:
              scrape_interval: {{ .corbel.pack.prometheus.scrapeInterval }}
            scrape_configs:
              - job_name: kubelet
                dns_sd_configs:
                  - names: [prometheus-kubelets.kube-system.svc.cluster.local.]
                    type: A
                    port: 10250
                metrics_path: /metrics/resource
                scheme: https
                authorization:
                  credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
                tls_config:
                  # With kubeadm's defaults, a kubelet signs its own serving certificate.
                  insecure_skip_verify: true
              - job_name: coredns
                dns_sd_configs:
                  - names: [prometheus-coredns.kube-system.svc.cluster.local.]
                    type: A
                    port: 9153
        ---
        # Debian builds Prometheus without Kubernetes service discovery, so it looks up headless Services in DNS.
        apiVersion: v1
        kind: Service
        metadata:
          name: prometheus-kubelets
          namespace: kube-system
        spec:
          clusterIP: None
          # Every node has one of these pods, which has the node's address.
          selector:
            k8s-app: kube-proxy
          ports:
            - name: metrics
              port: 10250
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: prometheus-coredns
          namespace: kube-system
        spec:
          clusterIP: None
          selector:
            k8s-app: kube-dns
          ports:
            - name: metrics
              port: 9153
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: prometheus
          namespace: monitoring
        spec:
          replicas: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: prometheus
          template:
            metadata:
              labels:
                app.kubernetes.io/name: prometheus
              annotations:
                # Prometheus reads its configuration only at the start, so a new value has to replace the pod.
                corbel.dev/scrape-interval: '{{ .corbel.pack.prometheus.scrapeInterval }}'
            spec:
              serviceAccountName: prometheus
              terminationGracePeriodSeconds: 10
              containers:
                - name: prometheus
                  image: corbel.dev/lab/prometheus:2.42.0
                  args:
                    - --config.file=/etc/prometheus/prometheus.yml
                    - --storage.tsdb.path=/data
                    - --storage.tsdb.retention.time=6h
                  ports:
                    - name: http
                      containerPort: 9090
                  readinessProbe:
                    httpGet:
                      path: /-/ready
                      port: http
                    periodSeconds: 3
                    timeoutSeconds: 3
                  resources:
                    requests:
                      cpu: 10m
                      memory: 64Mi
                  volumeMounts:
                    - name: configuration
                      mountPath: /etc/prometheus
                    - name: data
                      mountPath: /data
              volumes:
                - name: configuration
                  configMap:
                    name: prometheus
                - name: data
                  emptyDir: {}
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: prometheus
          namespace: monitoring
        spec:
          type: NodePort
          selector:
            app.kubernetes.io/name: prometheus
          ports:
            - name: http
              port: 9090
              targetPort: http
              nodePort: 30090
