# A cluster of three machines, all in its control plane, on the profiles next to this file. Their packs are samples
# for real ones: docs/how-to/create-a-cluster.md has a cluster for real machines, with a network.
apiVersion: corbel.dev/v1alpha1
kind: EdgeCluster
metadata:
  name: shop-1
spec:
  profiles:
    - name: infrastructure
      version: 1.0.0
    - name: core-add-ons
      version: 1.0.0
  variables:
    # Unused addresses of the site's network.
    loadBalancerAddresses: 192.0.2.100-192.0.2.120
  # The address in kubeconfigs from `corbel kubeconfig`, whichever hosts are up: an unused one of the site's network.
  # It cannot be added or changed once the cluster is being created. Without it, kubeconfigs name a single host.
  # network:
  #   controlPlaneEndpoint:
  #     host: 192.0.2.10
  pools:
    - name: control-plane
      role: control-plane
      # The names under which the machines have registered, as `corbel host list` shows them.
      hosts: [host-1, host-2, host-3]
