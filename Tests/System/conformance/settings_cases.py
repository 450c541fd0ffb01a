"""Settings of Kubernetes, valid and invalid. Which of them is which is for the real programs to say."""

# One flag for each case, or several that are separated by spaces.
FLAGS = {
    "kube-apiserver": """
        profiling=true
        profiling=False
        profiling=yes
        profilng=false
        Profiling=false
        enable_aggregator_routing=true
        insecure-port=0
        cloud-provider=external
        enable-swagger-ui=true
        kubelet-https=true
        enable-logs-handler=true
        apiserver-count=3
        request-timeout=2m
        request-timeout=120
        request-timeout=-5s
        event-ttl=1.5h
        event-ttl=1d
        max-requests-inflight=800
        max-requests-inflight=8e2
        max-requests-inflight=-1
        goaway-chance=0.001
        goaway-chance=often
        goaway-chance=0.5
        audit-log-maxage=90
        audit-log-maxage=90d
        audit-log-path=- audit-log-maxbackup=-1
        audit-log-path=- audit-log-mode=batch
        audit-log-path=- audit-log-mode=async
        audit-log-path=- audit-log-format=legacy
        audit-log-path=- audit-log-format=yaml
        service-node-port-range=80-32767
        service-node-port-range=30000+100
        service-node-port-range=32767-30000
        service-node-port-range=30000-70000
        service-node-port-range=30000:32767
        bind-address=localhost
        tls-min-version=VersionTLS13
        tls-min-version=1.3
        tls-min-version=TLS1.2
        tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
        tls-cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA
        tls-cipher-suites=ECDHE-RSA-AES128-GCM-SHA256
        enable-admission-plugins=NodeRestriction,AlwaysPullImages
        enable-admission-plugins=NamespaceLifecycle,OwnerReferencesPermissionEnforcement
        enable-admission-plugins=PodSecurityPolicy
        enable-admission-plugins=SecurityContextDeny,NodeRestriction
        enable-admission-plugins=noderestriction
        enable-admission-plugins=PersistentVolumeLabel
        disable-admission-plugins=DefaultStorageClass
        disable-admission-plugins=AlwaysPullImage
        enable-admission-plugins=Priority disable-admission-plugins=Priority
        authorization-mode=RBAC,Node
        authorization-mode=rbac
        authorization-mode=Node,RBAC,Webhook
        feature-gates=MutatingAdmissionPolicy=false
        feature-gates=kube:InPlacePodVerticalScaling=true
        feature-gates=SidecarContainers=true
        feature-gates=SidecarContainers=false
        feature-gates=CRDValidationRatcheting=true
        feature-gates=AllAlpha=false,AllBeta=true
        feature-gates=RemoveSelfLink=false
        feature-gates=EphemeralContainers=true
        feature-gates=ImageVolumes=true
        feature-gates=ImageVolume
        feature-gates=ImageVolume=on
        oidc-issuer-url=https://127.0.0.1:1 oidc-client-id=shop
        oidc-issuer-url=https://127.0.0.1:1
        oidc-client-id=shop
        oidc-issuer-url=http://127.0.0.1:1 oidc-client-id=shop
        logging-format=json
        logging-format=logfmt
        v=4
        v=debug
        logtostderr=true
        runtime-config=api/beta=false
        runtime-config=batch/v2alpha1=perhaps
        storage-backend=etcd2
        endpoint-reconciler-type=leases
        default-not-ready-toleration-seconds=60
        default-not-ready-toleration-seconds=1m
    """,
    "kube-controller-manager": """
        terminated-pod-gc-threshold=25
        terminated-pod-gc-threshold=3000000000
        node-monitor-grace-period=20s
        node-monitor-grace-period=20
        node-monitor-period=2s
        pod-eviction-timeout=1m
        experimental-cluster-signing-duration=8760h
        cluster-signing-duration=8760h
        cluster-signing-duration=1y
        horizontal-pod-autoscaler-tolerance=0.2
        horizontal-pod-autoscaler-tolerance=20%
        horizontal-pod-autoscaler-use-rest-clients=true
        use-service-account-credentials=true
        use-service-account-credentials=enabled
        kube-api-qps=100 kube-api-burst=200
        kube-api-burst=1.5
        port=0
        address=0.0.0.0
        controllers=*,-ttl,tokencleaner
        controllers=*,-nodelifecyle
        feature-gates=RotateKubeletServerCertificate=true
        feature-gates=CSIMigration=true
        feature-gates=JobSuccessPolicy=false
        tls-min-version=VersionTLS14
        leader-elect-lease-duration=60s leader-elect-renew-deadline=40s
    """,
    "kube-scheduler": """
        profiling=false
        profiling=off
        leader-elect-retry-period=5s
        leader-elect-retry-period=5sec
        policy-config-file=policy.json
        scheduler-name=shop
        kube-api-qps=75.5
        feature-gates=SchedulerQueueingHints=true
        feature-gates=PodPriority=true
        bind-address=127.0.0.256
    """,
    "kubelet": """
        max-pods=250
        max-pods=-1
        node-labels=shop=bakery,node.kubernetes.io/pool=gpu,topology.kubernetes.io/zone=a
        node-labels=node-role.kubernetes.io/worker=
        node-labels=node-restriction.kubernetes.io/pci=true
        node_labels=shop.k8s.io/a=b
        node-labels=shop
        node-labels=shop=a/b
        node-labels=-shop=a
        register-with-taints=shop=bakery:NoSchedule,quiet:PreferNoSchedule
        register-with-taints=shop:Never
        register-with-taints=shop=a=b:NoSchedule
        image-gc-high-threshold=70
        image-gc-high-threshold=70 image-gc-low-threshold=50
        container-log-max-files=1
        enforce-node-allocatable=pods,kube-reserved
        eviction-hard=memory.available<5%
        eviction-hard=memory.available=5%
        kube-reserved=cpu
        oom-score-adj=-2000
        reserved-cpus=0
        reserved-cpus=first
        max-pods=many
        container-runtime=remote
        network-plugin=cni
        dynamic-config-dir=config
        seccomp-default=true
        rotate-server-certificates=false
        keep-terminated-pod-volumes=true
        image-gc-high-threshold=90
        image-gc-high-threshold=190
        node-status-update-frequency=4s
        node-status-update-frequency=4
        hairpin-mode=hairpin-veth
        hairpin-mode=veth
        topology-manager-policy=best-effort
        topology-manager-policy=besteffort
        feature-gates=GracefulNodeShutdown=true
        feature-gates=DynamicKubeletConfig=true
    """,
}

# One YAML document for each case. kubelet checks its evictions, reservations and managers only once it has a container
# runtime, so those have no cases.
DOCUMENTS = {
    "kubeletConfiguration": """
        maxPods: 250
        maxPods: "250"
        maxPods: -1
        maxPods: 2.5
        maxPods: 4000000000
        maxpods: 250
        podPidsLimit: -1
        podPidsLimit: unlimited
        failSwapOn: false
        failSwapOn: "false"
        clusterDNS: [10.96.0.10]
        clusterDNS: 10.96.0.10
        clusterDomain: 7
        containerLogMaxSize: 50Mi
        containerLogMaxFiles: 3
        containerLogMaxFiles: 1
        imageMinimumGCAge: 5m
        imageMinimumGCAge: 300
        imageMinimumGCAge: 5 minutes
        {imageGCHighThresholdPercent: 70, imageGCLowThresholdPercent: 50}
        imageGCHighThresholdPercent: 70
        imageGCHighThresholdPercent: 101
        healthzPort: 70000
        oomScoreAdj: -999
        oomScoreAdj: -2000
        registryPullQPS: -1
        {serializeImagePulls: false, maxParallelImagePulls: 4}
        {serializeImagePulls: true, maxParallelImagePulls: 4}
        {shutdownGracePeriod: 60s, shutdownGracePeriodCriticalPods: 20s}
        {shutdownGracePeriod: 10s, shutdownGracePeriodCriticalPods: 20s}
        evictionHard: {memory.available: 500Mi, nodefs.available: 5%}
        evictionHard: memory.available<500Mi
        systemReserved: {cpu: 500m, memory: 1Gi}
        systemReserved: {cpu: 1}
        enforceNodeAllocatable: [pods, system-reserved]
        featureGates: {NodeSwap: true}
        featureGates: {NodeSwap: "true"}
        featureGates: {NodeSwapp: true}
        featureGates: [NodeSwap]
        memorySwap: {swapBehavior: LimitedSwap}
        memorySwap: {swapBehavior: Limited}
        logging: {format: json, verbosity: 2}
        logging: {format: xml}
        logging: {verbosity: high}
        tlsMinVersion: VersionTLS13
        tlsMinVersion: TLS13
        tlsCipherSuites: [TLS_FAST]
        topologyManagerScope: pod
        topologyManagerScope: node
        registerWithTaints: [{key: shop, effect: NoSchedule}]
        registerWithTaints: [shop:NoSchedule]
        memoryThrottlingFactor: 0.8
        memoryThrottlingFactor: 1.5
        allowedUnsafeSysctls: [net.core.somaxconn]
    """,
    "clusterConfiguration": """
        apiServer: {certSANs: [shop.example, 192.0.2.7, "*.shop.example"]}
        apiServer: {certSANs: shop.example}
        apiServer: {certSANs: [shop_1.example]}
        apiServer: {certSans: [shop.example]}
        apiServer: {extraVolumes: [{name: a, hostPath: /a, mountPath: /a, readOnly: true}]}
        apiServer: {extraVolumes: [{name: a, hostPath: /a, mountPath: /a, readOnly: "yes"}]}
        apiServer: {extraVolumes: [{name: a, hostPath: /a, mountPath: /a, writable: true}]}
        apiServer: {extraEnvs: [{name: GOGC, value: "50"}]}
        apiServer: {extraEnvs: [{name: GOGC, value: 50}]}
        certificateValidityPeriod: 17520h
        certificateValidityPeriod: 2y
        encryptionAlgorithm: ECDSA-P256
        encryptionAlgorithm: Ed25519
        imageRepository: mirror.example/kubernetes
        imageRepository: https://mirror.example
        networking: {dnsDomain: shop.local}
        networking: {dnsDomain: Shop_Local}
        featureGates: {RootlessControlPlane: false}
        featureGates: {SidecarContainers: true}
        dns: {disabled: true}
        dns: {type: CoreDNS}
        proxy: {disabled: "true"}
        etcd: {local: {imageTag: 3.5}}
    """,
    "initConfiguration": """
        nodeRegistration: {imagePullPolicy: Never}
        nodeRegistration: {imagePullPolicy: Sometimes}
        nodeRegistration: {ignorePreflightErrors: [Swap]}
        nodeRegistration: {ignorePreflightErrors: Swap}
        timeouts: {kubeletHealthCheck: 8m}
        timeouts: {kubeletHealthCheck: 480}
    """,
    "kubeProxyConfiguration": """
        {mode: ipvs, ipvs: {strictARP: true}}
        ipvs: {strictARP: "true"}
        conntrack: {maxPerCore: 0}
        conntrack: {tcpEstablishedTimeout: 1 day}
    """,
}
