# The Helm repositories of the projects themselves. The hub imports a chart when a cluster first needs it.
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: calico}
spec:
  url: https://docs.tigera.io/calico/charts
  repositories: [tigera-operator]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: cilium}
spec:
  url: https://helm.cilium.io
  repositories: [cilium]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: flannel}
spec:
  url: https://flannel-io.github.io/flannel
  repositories: [flannel]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: ingress-nginx}
spec:
  url: https://kubernetes.github.io/ingress-nginx
  repositories: [ingress-nginx]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: jetstack}
spec:
  url: https://charts.jetstack.io
  repositories: [cert-manager]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: longhorn}
spec:
  url: https://charts.longhorn.io
  repositories: [longhorn]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: metallb}
spec:
  url: https://metallb.github.io/metallb
  repositories: [metallb]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: portworx}
spec:
  url: https://raw.githubusercontent.com/portworx/helm/master/stable
  repositories: [portworx]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: prometheus-community}
spec:
  url: https://prometheus-community.github.io/helm-charts
  repositories: [kube-prometheus-stack]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: rook}
spec:
  url: https://charts.rook.io/release
  repositories: [rook-ceph, rook-ceph-cluster]
---
apiVersion: corbel.dev/v1alpha1
kind: PackRegistry
metadata: {name: traefik}
spec:
  url: https://traefik.github.io/charts
  repositories: [traefik]
