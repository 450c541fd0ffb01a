# A cluster of three machines, all in its control plane. README.md says what it needs.
apiVersion: corbel.dev/v1alpha1
kind: EdgeCluster
metadata:
  name: shop-1
spec:
  profiles:
    - {name: infrastructure, version: 1.0.0}
    - {name: core-add-ons, version: 1.0.0}
    - {name: vm-migration, version: 1.0.0}
  variables:
    # Unused addresses of the site's network.
    loadBalancerAddresses: 192.0.2.100-192.0.2.120
  network:
    # The virtual IP of the API server: another unused address. It cannot change once the cluster is being created.
    controlPlaneEndpoint:
      host: 192.0.2.10
  pools:
    - name: control-plane
      role: control-plane
      # The names under which the machines have registered, as `corbel host list` shows them.
      hosts: [host-1, host-2, host-3]
