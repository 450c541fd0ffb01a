# The cluster of site.yaml with its profiles and packs, for `kubectl apply -k`, Argo CD and Flux.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - packs/edge-native-byoi.yaml
  - packs/registries.yaml
  - profiles/infrastructure.yaml
  - profiles/core-add-ons.yaml
  - profiles/vm-migration.yaml
  - site.yaml
# Otherwise, deleting Argo CD's Application would delete the cluster and reset its hosts.
commonAnnotations:
  argocd.argoproj.io/sync-options: Delete=false
