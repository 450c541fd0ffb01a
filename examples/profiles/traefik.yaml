# A maintained ingress controller, in place of the retired ingress-nginx of core-add-ons. ../README.md says how to move.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: traefik
spec:
  description: Traefik as the ingress controller.
  type: add-on
  version: 1.0.0
  layers:
    # The chart of Traefik 3.7.11. Its Service gets an address from MetalLB.
    - name: traefik
      type: addon
      installPriority: 10
      pack: {name: traefik, version: 41.3.0, registry: traefik}
      values: |
        charts:
          traefik:
            # A cluster should have one default class. Set this to true if it has no ingress-nginx.
            ingressClass: {isDefaultClass: false}
            # One replica stays available while a host is updated.
            deployment:
              replicas: 2
              # Requests keep arriving until every node has seen that a pod is terminating.
              lifecycle:
                preStop:
                  sleep: {seconds: 15}
            podDisruptionBudget: {enabled: true, maxUnavailable: 1}
            # The chart requests no CPU, so Traefik would stop responding while its host is busy.
            resources: {requests: {cpu: 100m, memory: 64Mi}}
            # Traefik passes this probe before it has loaded the routes, and responds with 404 until then.
            readinessProbe: {initialDelaySeconds: 10}
            # Traefik would contact its vendor every day.
            global: {checkNewVersion: false}
