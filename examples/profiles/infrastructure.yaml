# The base platform of a bare-metal cluster: operating system, Kubernetes, network and storage.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: infrastructure
spec:
  description: Your OS image, Kubernetes by kubeadm, Cilium and Portworx.
  type: infra
  version: 1.0.0
  variables:
    - name: timeServer
      displayName: Time server
      description: The site's NTP server, if it has one and DHCP does not name it.
      default: ''
      regex: ^[A-Za-z0-9.:-]*$
    - name: maxPods
      displayName: Pods of a host
      description: How many pods a host may run.
      format: number
      default: 110
  layers:
    - name: os
      type: os
      pack: {name: edge-native-byoi, version: 2.1.0}
      values: |
        stages:
          # Runs at every boot, so a change reboots the hosts.
          initramfs:
            - name: panic
              sysctl:
                kernel.panic: 10
          # Runs repeatedly, so a change reloads the configuration and restarts nothing.
          reconcile:
            - name: time servers
              timesyncd:
                NTP: '{{ .corbel.var.timeServer }}'
    - name: k8s
      type: k8s
      pack: {name: edge-k8s, version: 1.33.6}
      values: |
        cluster:
          config:
            kubeletConfiguration:
              # A change restarts the services of Kubernetes.
              maxPods: {{ .corbel.var.maxPods }}
    - name: cni
      type: cni
      pack: {name: cilium, version: 1.18.4, registry: cilium}
      values: |
        pack:
          namespace: kube-system
        charts:
          cilium:
            # Pods get their addresses from the cluster's `podCIDR`.
            ipam: {mode: kubernetes}
            # The chart's certificates for Hubble would expire after a year. To enable it, set `tls.auto.method` too.
            hubble: {enabled: false}
            # Otherwise Cilium would remove the configuration of Multus.
            cni: {exclusive: false}
    # Portworx Enterprise 3.5.0, which is commercial and starts with a trial licence. It takes all unused disks.
    # By default, the next host goes down only when all of its nodes are online again.
    # ../push-packs makes the pack: the vendor's chart with the ConfigMap px-versions, which names the operator's images.
    - name: csi
      type: csi
      pack: {name: portworx, version: 8.0.0}
      values: |
        pack:
          # The members of its internal key-value store know each other by their hosts' addresses.
          pinsAddresses: true
          content:
            images:
              # oci-monitor installs this image on each host.
              - image: docker.io/portworx/px-enterprise:3.5.0
              # The operator's defaults, unless px-versions names others.
              - image: registry.k8s.io/kube-scheduler-amd64:v{{ .corbel.system.kubernetes.version }}
              - image: registry.k8s.io/pause:3.1
          hostRequirements:
            # Portworx builds a kernel module, and serves shared volumes with the host's NFS server.
            kernelHeaders: true
            kernelModules: [dm_thin_pool, nfsd]
            programs: [dmsetup, exportfs, lvm, mdadm, mount.nfs, rpcbind, thin_check]
            memory: 4Gi
        charts:
          portworx:
            clusterName: portworx
            internalKVDB: true
            # The chart would send diagnostics to the vendor.
            monitoring: {telemetry: false}
      manifests:
        # Portworx rebuilds the replicas of a host that has left on its replacement. Not run with Portworx yet.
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
              - {apiGroups: [""], resources: [services], verbs: [get]}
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
              name: delete-storage-node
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
                      containers:
                        - name: pxctl
                          image: 'registry.k8s.io/kubectl:v{{ .corbel.system.kubernetes.version }}'
                          args:
                            - exec
                            - service/portworx-service
                            - --container=portworx
                            - --
                            - sh
                            - -ec
                            - |
                              nodes=$(/opt/pwx/bin/pxctl cluster list)
                              id=$(echo "$nodes" | awk -v host="$1" '$2 == host { print $1 }')
                              [ -z "$id" ] || /opt/pwx/bin/pxctl cluster delete "$id"
                            - sh
                            - $(CORBEL_HOST)
