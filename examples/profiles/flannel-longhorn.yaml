# An alternative to the profile `infrastructure`. Longhorn keeps its volumes in /var/lib/longhorn.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: flannel-longhorn
spec:
  description: Your OS image, Kubernetes by kubeadm, Flannel and Longhorn.
  type: infra
  version: 1.0.0
  variables:
    - name: podCIDR
      displayName: Addresses of pods
      description: Must equal the cluster's spec.network.podCIDR, whose default this is.
      default: 100.64.0.0/18
  layers:
    - {name: os, type: os, pack: {name: edge-native-byoi, version: 2.1.0}}
    - {name: k8s, type: k8s, pack: {name: edge-k8s, version: 1.33.6}}
    - name: cni
      type: cni
      pack: {name: flannel, version: v0.27.4, registry: flannel}
      values: |
        pack:
          namespace: kube-flannel
        charts:
          flannel:
            podCidr: '{{ .corbel.var.podCIDR }}'
    # By default, the next host goes down only when all replicas are rebuilt.
    - name: csi
      type: csi
      pack: {name: longhorn, version: 1.10.1, registry: longhorn}
      values: |
        pack:
          namespace: longhorn-system
          hostRequirements:
            programs: [awk, bash, blkid, cryptsetup, curl, dmsetup, findmnt, iscsiadm, iscsid, lsblk, mount.nfs4]
            kernelModules: [dm_crypt, iscsi_tcp, nfsv4]
      manifests:
        # Longhorn moves its replicas away from a host before that leaves. Not run with Longhorn yet.
        - name: host-removal
          content: |
            apiVersion: batch/v1
            kind: CronJob
            metadata:
              name: evict-replicas
              annotations: {corbel.dev/hook: pre-host-removal}
            spec:
              suspend: true
              schedule: '@yearly'
              jobTemplate:
                spec:
                  template:
                    spec:
                      serviceAccountName: longhorn-service-account
                      restartPolicy: OnFailure
                      initContainers:
                        - name: request
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - patch
                            - nodes.longhorn.io/$(CORBEL_HOST)
                            - --type=merge
                            - '--patch={"spec": {"allowScheduling": false, "evictionRequested": true} }'
                      containers:
                        - name: wait
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - wait
                            - replicas.longhorn.io
                            - --selector=longhornnode=$(CORBEL_HOST)
                            - --for=delete
                            - --timeout=24h
