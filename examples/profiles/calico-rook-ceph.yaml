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
            # The hooks below run `ceph` there.
            toolbox: {enabled: true}
      manifests:
        # Ceph moves its data away from a host before that leaves, and then forgets it. Not run with Rook yet.
        - name: host-removal
          content: |
            apiVersion: v1
            kind: ServiceAccount
            metadata: {name: host-removal}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: host-removal}
            rules:
              - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
              - {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}
              - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, delete]}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: host-removal}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: host-removal}
            subjects: [{kind: ServiceAccount, name: host-removal}]
            ---
            apiVersion: batch/v1
            kind: CronJob
            metadata:
              name: evacuate-osds
              annotations: {corbel.dev/hook: pre-host-removal}
            spec:
              suspend: true
              schedule: '@yearly'
              jobTemplate:
                spec:
                  template:
                    spec:
                      serviceAccountName: host-removal
                      restartPolicy: OnFailure
                      containers:
                        - name: ceph
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - exec
                            - deployment/rook-ceph-tools
                            - --
                            - sh
                            - -ec
                            - |
                              ceph health
                              osds=$(ceph osd ls-tree "$1") || exit 0
                              [ -n "$osds" ] || exit 0
                              ceph osd out $osds
                              until ceph osd safe-to-destroy $osds; do sleep 30; done
                            - sh
                            - $(CORBEL_HOST)
            ---
            apiVersion: batch/v1
            kind: CronJob
            metadata:
              name: purge-osds
              annotations: {corbel.dev/hook: post-host-removal}
            spec:
              suspend: true
              schedule: '@yearly'
              jobTemplate:
                spec:
                  template:
                    spec:
                      serviceAccountName: host-removal
                      restartPolicy: OnFailure
                      initContainers:
                        - name: deployments
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - delete
                            - deployments
                            - --selector=app=rook-ceph-osd,topology-location-host=$(CORBEL_HOST)
                      containers:
                        - name: ceph
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - exec
                            - deployment/rook-ceph-tools
                            - --
                            - sh
                            - -ec
                            - |
                              for osd in $(ceph osd ls-tree "$1"); do ceph osd purge "$osd" --yes-i-really-mean-it; done
                              ceph osd crush rm "$1"
                            - sh
                            - $(CORBEL_HOST)
