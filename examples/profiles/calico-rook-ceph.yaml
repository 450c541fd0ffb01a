# An alternative to the profile `infrastructure`. Ceph needs three hosts with an unused disk each, and takes all
# unused disks.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: calico-rook-ceph
spec:
  description: Your OS image, Kubernetes by kubeadm, Calico and Rook Ceph.
  type: full
  version: 1.0.0
  layers:
    - {name: os, type: os, pack: {name: edge-native-byoi, version: 2.1.0}}
    - {name: k8s, type: k8s, pack: {name: edge-k8s, version: 1.33.6}}
    # The operator reads the cluster's `podCIDR` from kubeadm's configuration.
    - name: cni
      type: cni
      pack: {name: tigera-operator, version: v3.31.2, registry: calico}
      values: |
        pack:
          content:
            images:
              # The operator has these names built in. Change their versions together with the pack's.
              - image: quay.io/calico/apiserver:v3.31.2
              - image: quay.io/calico/cni:v3.31.2
              - image: quay.io/calico/csi:v3.31.2
              - image: quay.io/calico/kube-controllers:v3.31.2
              - image: quay.io/calico/node:v3.31.2
              - image: quay.io/calico/node-driver-registrar:v3.31.2
              - image: quay.io/calico/pod2daemon-flexvol:v3.31.2
              - image: quay.io/calico/typha:v3.31.2
        charts:
          tigera-operator:
            # Flow logs and their user interface.
            goldmane: {enabled: false}
            whisker: {enabled: false}
    # By default, the next host goes down only when Ceph is healthy again.
    - name: csi
      type: csi
      pack: {name: rook-ceph, version: v1.18.8, registry: rook}
    - name: ceph
      type: addon
      installPriority: -10
      pack: {name: rook-ceph-cluster, version: v1.18.8, registry: rook}
      values: |
        pack:
          namespace: rook-ceph
          hostRequirements:
            programs: [lvm]
            kernelModules: [rbd]
        charts:
          rook-ceph-cluster:
            # Only block storage, in the default StorageClass ceph-block.
            cephFileSystems: []
            cephObjectStores: []
