# The settings B of the scenario `convergence`. A field that is not set here needs a reason under `uncovered`.
os:
  # Its content would stay after a revert, because it may be a last copy.
  pack: {persistentPaths: [/etc/till-keys]}
  stages:
    initramfs:
      - name: files that Kubernetes' settings refer to
        files:
          - path: /etc/kubernetes/audit.yaml
            content: "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]"
          - path: /etc/kubernetes/patches/corednsdeployment.yaml
            content: "spec: {minReadySeconds: 2}"
    boot:
      - name: every key
        optional: false
        if: "true"
        if_files: {all: [/etc/os-release]}
        node: .*
        only_arch: .*
        only_os: .*
        only_os_version: .*
        only_service_manager: systemd
        directories: [{path: /etc/till/receipts, permissions: "0750"}]
        files:
          - {path: /etc/till/id, content: till-7}
          - {path: /etc/issue, content: Staff only}
          - {path: /etc/hosts, content: "192.0.2.80 printer\n", append: true}
          - path: /etc/systemd/system/till.service
            content: "[Service]\nType=oneshot\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n"
        dns: {path: /etc/till/resolv.conf, nameservers: [192.0.2.53]}
        environment: {SHOP: bakery}
        environment_file: /etc/environment
        hostname: till
        sysctl: {net.ipv4.tcp_keepalive_time: 600}
        systemctl:
          enable: [till]
          mask: [ctrl-alt-del.target]
          overrides: [{service: containerd, content: "[Service]\nEnvironment=SHOP=bakery\n"}]
        systemd_firstboot: {locale: C.UTF-8, force: true}
        timesyncd: {NTP: 192.0.2.124}
        users: {baker: {groups: [adm]}}
        authorized_keys:
          baker: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f]
    reconcile:
      - files: [{path: /etc/floor-plan, content: aisle 7}]
k8s:
  podSecurity: {enforce: privileged}
  cluster:
    config:
      clusterConfiguration:
        apiServer:
          certSANs: [api.shop.example, 203.0.113.7]
          extraArgs: {audit-policy-file: /etc/kubernetes/audit.yaml, event-ttl: 2h}
          extraEnvs: &environment [{name: SHOP, value: bakery}]
          extraVolumes: &volumes [{name: release, hostPath: /usr/lib/os-release, mountPath: /release, readOnly: true}]
        controllerManager: {extraArgs: {concurrent-job-syncs: "3"}, extraEnvs: *environment, extraVolumes: *volumes}
        scheduler: {extraArgs: {kube-api-burst: "90"}, extraEnvs: *environment, extraVolumes: *volumes}
        etcd:
          local:
            extraArgs: {quota-backend-bytes: "3221225472"}
            extraEnvs: *environment
            serverCertSANs: [etcd.shop.example]
            peerCertSANs: [peer.shop.example]
        featureGates: {RootlessControlPlane: false}
      initConfiguration:
        nodeRegistration: {kubeletExtraArgs: {registry-qps: "7"}}
        patches: {directory: /etc/kubernetes/patches}
      joinConfiguration:
        nodeRegistration: {kubeletExtraArgs: {registry-qps: "9"}}
        patches: {directory: /etc/kubernetes/patches}
      kubeletConfiguration: {maxPods: 150, containerLogMaxFiles: 3}
      kubeProxyConfiguration: {metricsBindAddress: "127.0.0.1:10349"}
# The scenario adds `caCertificates` and `proxy`.
site:
  nameservers: [192.0.2.53]
  ntpServers: [192.0.2.123]
  searchDomains: [shop.example]

# Each entry is a sequence of keys anywhere in the path of a field.
uncovered:
  the cluster determines it, and a plan refuses or overrides it: >-
    apiVersion kind bootstrapTokens certificateKey certificatesDir clusterName controlPlaneEndpoint dataDir discovery
    dryRun etcd.external kubernetesVersion localAPIEndpoint nodeRegistration.name podSubnet serviceSubnet
  a plan refuses its change: caCertificateValidityPeriod criSocket dnsDomain encryptionAlgorithm taints
  it only steers a run of kubeadm: caCertPath ignorePreflightErrors imagePullPolicy imagePullSerial timeouts
  it applies from the next renewal on: certificateValidityPeriod
  the document is rendered as a whole, so some fields stand for all: kubeletConfiguration kubeProxyConfiguration
  it excludes the add-ons' settings, and an add-on that is turned off stays: dns.disabled proxy.disabled skipPhases
  the lab has one name for each image: imageRepository imageTag
  what it does is not undone: commands ensure_entities delete_entities
  it is another way to write `files` or `sysctl`: downloads systctl
  the lab's hosts share a kernel: modules
  it describes one machine, as in the scenario `site-properties`: site.interfaces site.network nodeAddresses
