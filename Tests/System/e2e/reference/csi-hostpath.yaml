# Kubernetes' CSI hostpath driver, with volumes that attach and with snapshots. The driver supports those on one node
# only. It is a DaemonSet all the same, so that it still unmounts and detaches volumes while that node is drained.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: csi-hostpath}
spec:
  selector:
    matchLabels: {app: csi-hostpath}
  template:
    metadata:
      labels: {app: csi-hostpath}
    spec:
      serviceAccountName: csi-hostpath
      nodeSelector: {kubernetes.io/hostname: host-1}
      containers:
        - name: driver
          image: registry.k8s.io/sig-storage/hostpathplugin:v1.17.0
          args: ["--endpoint=unix:///run/csi/socket", --nodeid=host-1, --statedir=/volumes, --enable-attach]
          securityContext: {privileged: true}
          volumeMounts:
            - &socket {name: socket, mountPath: /run/csi}
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: volumes, mountPath: /volumes}
        - name: registrar
          image: registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.14.0
          args: [--kubelet-registration-path=/var/lib/kubelet/plugins/hostpath/socket]
          volumeMounts: [*socket, {name: kubelet, subPath: plugins_registry, mountPath: /registration}]
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v5.3.0
          volumeMounts: [*socket]
        - name: attacher
          image: registry.k8s.io/sig-storage/csi-attacher:v4.9.0
          volumeMounts: [*socket]
        - name: snapshotter
          image: registry.k8s.io/sig-storage/csi-snapshotter:v8.3.0
          volumeMounts: [*socket]
        - name: snapshot-controller
          image: registry.k8s.io/sig-storage/snapshot-controller:v8.3.0
      volumes:
        - {name: socket, hostPath: {path: /var/lib/kubelet/plugins/hostpath, type: DirectoryOrCreate}}
        - {name: kubelet, hostPath: {path: /var/lib/kubelet}}
        - {name: volumes, hostPath: {path: /var/lib/csi-hostpath, type: DirectoryOrCreate}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: csi-hostpath}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: csi-hostpath}
rules:
  - {apiGroups: [storage.k8s.io, snapshot.storage.k8s.io], resources: ["*"], verbs: ["*"]}
  - {apiGroups: [""], resources: [persistentvolumes, persistentvolumeclaims, events], verbs: ["*"]}
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: csi-hostpath}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: csi-hostpath}
subjects: [{kind: ServiceAccount, name: csi-hostpath, namespace: kube-system}]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: hostpath.csi.k8s.io}
spec: {attachRequired: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: hostpath}
provisioner: hostpath.csi.k8s.io
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata: {name: hostpath}
driver: hostpath.csi.k8s.io
deletionPolicy: Delete
