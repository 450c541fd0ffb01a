# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: nginx-ingress-1.14.1
  annotations:
    corbel.dev/sample: A sample of NGINX Ingress; it carries a small workload and none of the product.
spec:
  name: nginx-ingress
  displayName: NGINX Ingress
  description: HTTP and HTTPS from outside to services.
  version: 1.14.1
  layer: addon
  values: |
    image: registry.k8s.io/pause:3.10
    replicas: 2
    config:
      proxyBodySize: 8m
  manifests:
    - name: controller
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: ingress-nginx
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: ingress-nginx-controller
          namespace: ingress-nginx
        data:
          proxy-body-size: '{{ .corbel.pack.nginx-ingress.config.proxyBodySize }}'
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: ingress-nginx-controller
          namespace: ingress-nginx
          labels:
            app.kubernetes.io/name: ingress-nginx-controller
        spec:
          replicas: {{ .corbel.pack.nginx-ingress.replicas }}
          selector:
            matchLabels:
              app.kubernetes.io/name: ingress-nginx-controller
          template:
            metadata:
              labels:
                app.kubernetes.io/name: ingress-nginx-controller
            spec:
              containers:
                - name: ingress-nginx-controller
                  image: {{ .corbel.pack.nginx-ingress.image }}
                  envFrom:
                    - configMapRef:
                        name: ingress-nginx-controller
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: ingress-nginx-controller
          namespace: ingress-nginx
        spec:
          minAvailable: 1
          selector:
            matchLabels:
              app.kubernetes.io/name: ingress-nginx-controller
  images:
    - registry.k8s.io/pause:3.10
