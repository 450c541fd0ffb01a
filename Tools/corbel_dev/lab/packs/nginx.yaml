apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: nginx-1.0.0
spec:
  name: nginx
  displayName: nginx
  description: A web page that names the pod and the node that served it, on port 30080 of every node.
  version: 1.0.0
  layer: addon
  images:
    - corbel.dev/lab/nginx:1.22.1
  values: |
    replicas: 3
    greeting: Hello from the edge
  manifests:
    - name: web
      content: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: web
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: web
          namespace: web
        data:
          nginx.conf: |
            daemon off;
            user nobody nogroup;
            pid /var/lib/nginx/pid;
            error_log stderr notice;
            events {}
            http {
                access_log /dev/stdout;
                # Each request gets a new connection, so that reloading the page shows another pod.
                keepalive_timeout 0;
                server {
                    listen 80;
                    root /var/lib/nginx/html;
                    add_header X-Pod $hostname always;
                    add_header Cache-Control no-store;
                    location = /healthz {
                        access_log off;
                        return 200 "ok\n";
                    }
                }
            }
          start.sh: |
            set -e
            mkdir -p /var/lib/nginx/html
            cat > /var/lib/nginx/html/index.html <<END
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>$GREETING</title>
            <style>
              :root { color-scheme: light dark; font: 18px/1.5 system-ui, sans-serif; }
              body { margin: 0; min-height: 100vh; display: grid; place-content: center; }
              main { padding: 1rem 2.5rem; border: 1px solid #8885; border-top: 4px solid #2a9d8f; border-radius: 8px; }
              dl { display: grid; grid-template-columns: auto 1fr; gap: .25rem 1.5rem; }
              dd { margin: 0; font-family: ui-monospace, monospace; }
              dt, p { opacity: .7; }
            </style>
            <main>
              <h1>$GREETING</h1>
              <dl>
                <dt>Pod</dt><dd>$HOSTNAME</dd>
                <dt>Node</dt><dd>$NODE</dd>
              </dl>
              <p>Reload the page to reach another replica.</p>
            </main>
            </html>
            END
            exec nginx -e stderr -c /etc/nginx/nginx.conf
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web
          namespace: web
        spec:
          replicas: {{ .corbel.pack.nginx.replicas }}
          selector:
            matchLabels:
              app.kubernetes.io/name: web
          template:
            metadata:
              labels:
                app.kubernetes.io/name: web
            spec:
              topologySpreadConstraints:
                - topologyKey: kubernetes.io/hostname
                  maxSkew: 1
                  whenUnsatisfiable: ScheduleAnyway
                  matchLabelKeys: [pod-template-hash]
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: web
              # By default, Kubernetes waits five minutes before it moves the pods of a node that has failed.
              tolerations:
                - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 20}
                - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 20}
              terminationGracePeriodSeconds: 15
              containers:
                - name: nginx
                  # The image's stop signal is SIGQUIT, on which nginx finishes the requests that it has accepted.
                  image: corbel.dev/lab/nginx:1.22.1
                  command: [sh, /etc/nginx/start.sh]
                  env:
                    - name: GREETING
                      value: '{{ .corbel.pack.nginx.greeting }}'
                    - name: NODE
                      valueFrom:
                        fieldRef:
                          fieldPath: spec.nodeName
                  ports:
                    - name: http
                      containerPort: 80
                  readinessProbe:
                    httpGet:
                      path: /healthz
                      port: http
                    periodSeconds: 2
                    timeoutSeconds: 3
                  lifecycle:
                    # Requests keep arriving until kube-proxy on every node has seen that the pod is terminating.
                    # The handler `sleep` would need Kubernetes 1.30.
                    preStop:
                      exec:
                        command: [sleep, "5"]
                  resources:
                    requests:
                      cpu: 10m
                      memory: 16Mi
                  volumeMounts:
                    - name: configuration
                      mountPath: /etc/nginx
              volumes:
                - name: configuration
                  configMap:
                    name: web
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: web
          namespace: web
        spec:
          maxUnavailable: 1
          unhealthyPodEvictionPolicy: AlwaysAllow
          selector:
            matchLabels:
              app.kubernetes.io/name: web
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: web
          namespace: web
        spec:
          type: NodePort
          selector:
            app.kubernetes.io/name: web
          ports:
            - name: http
              port: 80
              targetPort: http
              nodePort: 30080
