# Ceph in the simplest way: every host has a monitor, an OSD, a manager and a metadata server, without authentication.
# The ConfigMap `ceph` has the files of scripts/.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: ceph, namespace: kube-system}
spec:
  selector:
    matchLabels: {app: ceph}
  template:
    metadata:
      labels: {app: ceph, corbel.dev/shutdown-stage: storage}
    spec:
      hostNetwork: true
      serviceAccountName: ceph
      terminationGracePeriodSeconds: 5
      containers:
        - &daemon
          name: mon
          args: [mon]
          image: corbel.dev/lab/ceph:16.2
          command: [sh, /etc/ceph/daemon]
          env:
            - {name: HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName} } }
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP} } }
          volumeMounts:
            - &files {name: files, mountPath: /etc/ceph}
            - &tmp {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/ceph}
        - {<<: *daemon, name: osd, args: [osd]}
        - {<<: *daemon, name: mgr, args: [mgr]}
        - {<<: *daemon, name: mds, args: [mds]}
        - {<<: *daemon, name: health, command: [python3], args: [/etc/ceph/health.py]}
        - <<: *daemon
          name: driver
          command: [cephcsi]
          args:
            - --type=cephfs
            - --drivername=cephfs.csi.ceph.com
            - --nodeserver
            - --nodeid=$(HOST)
            - --endpoint=unix:///run/csi/socket
          securityContext: {privileged: true}
          volumeMounts:
            - *files
            - {name: files, mountPath: /etc/ceph-csi-config}
            - {name: tmp, mountPath: /tmp/csi/keys}
            - {name: tmp, mountPath: /csi/mountinfo}
            - &socket {name: socket, mountPath: /run/csi}
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
        - <<: *daemon
          name: registrar
          command: [csi-node-driver-registrar]
          args: [--kubelet-registration-path=/var/lib/kubelet/plugins/cephfs/socket]
          volumeMounts: [*socket, {name: kubelet, subPath: plugins_registry, mountPath: /registration}]
      volumes:
        - {name: files, configMap: {name: ceph} }
        - {name: tmp, emptyDir: {} }
        - {name: data, hostPath: {path: /var/lib/ceph, type: DirectoryOrCreate} }
        - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/cephfs, type: DirectoryOrCreate} }
        - {name: kubelet, hostPath: {path: /var/lib/kubelet} }
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ceph-health, namespace: kube-system}
---
# The driver needs a key even though Ceph checks none.
apiVersion: v1
kind: Secret
metadata: {name: ceph-csi, namespace: kube-system}
stringData: {userID: admin, userKey: AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA==}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: cephfs.csi.ceph.com}
spec: {attachRequired: false}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: ceph, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ceph}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [ceph-health], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ceph}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ceph}
subjects: [{kind: ServiceAccount, name: ceph, namespace: kube-system}]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ceph-evacuate
  namespace: kube-system
  annotations: {corbel.dev/hook: pre-host-removal}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          hostNetwork: true
          restartPolicy: OnFailure
          containers:
            - name: ceph
              image: corbel.dev/lab/ceph:16.2
              command: [sh, -ec]
              args:
                - |
                  osds=$(ceph osd ls-tree "$CORBEL_HOST")
                  ceph osd out $osds
                  until ceph osd safe-to-destroy $osds; do sleep 5; done
              volumeMounts: [{name: files, mountPath: /etc/ceph}]
          volumes: [{name: files, configMap: {name: ceph} }]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ceph-forget
  namespace: kube-system
  annotations: {corbel.dev/hook: post-host-removal}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          hostNetwork: true
          restartPolicy: OnFailure
          containers:
            - name: ceph
              image: corbel.dev/lab/ceph:16.2
              command: [sh, -ec]
              args:
                - |
                  for osd in $(ceph osd ls-tree "$CORBEL_HOST"); do ceph osd purge "$osd" --yes-i-really-mean-it; done
                  ceph osd crush rm "$CORBEL_HOST"
                  ceph mon rm "$CORBEL_HOST"
              volumeMounts: [{name: files, mountPath: /etc/ceph}]
          volumes: [{name: files, configMap: {name: ceph} }]
---
# The volume is static, so that the lab needs no provisioner.
apiVersion: v1
kind: PersistentVolume
metadata: {name: postgresql}
spec:
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: default, name: data-postgresql-0}
  capacity: {storage: 1Gi}
  csi:
    driver: cephfs.csi.ceph.com
    volumeHandle: postgresql
    nodeStageSecretRef: {name: ceph-csi, namespace: kube-system}
    volumeAttributes: {clusterID: lab, fsName: lab, staticVolume: "true", rootPath: /, mounter: fuse}
