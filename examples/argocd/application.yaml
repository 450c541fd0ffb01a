# The hub as a destination. `argocd cluster add` needs ServiceAccounts, which the hub does not have.
# Fill in an API key and the hub's CA, and keep this Secret out of Git.
apiVersion: v1
kind: Secret
metadata:
  name: corbel-hub
  namespace: argocd
  labels: {argocd.argoproj.io/secret-type: cluster}
stringData:
  name: corbel-hub
  server: https://hub.example.com:7443
  namespaces: default
  config: '{"bearerToken": "API_KEY", "tlsClientConfig": {"caData": "CA_IN_BASE64"}}'
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop-1, namespace: argocd}
spec:
  project: default
  source: {repoURL: 'https://git.example.com/fleet.git', targetRevision: main, path: examples}
  destination: {name: corbel-hub, namespace: default}
  syncPolicy:
    # Pruning a cluster would reset its hosts.
    automated: {prune: false}
    syncOptions: [ServerSideApply=true]
