import CorbelAPI

/// `cluster.config` has the keys of the configuration of `k8s bootstrap`.
extension Canonical {
    /// Source: the reference of the bootstrap and join configurations of 1.33.
    private static let known = ConfigKeys.list(
        """
        admin-client-crt admin-client-key apiserver-crt apiserver-key apiserver-kubelet-client-crt
        apiserver-kubelet-client-key ca-crt ca-key client-ca-crt client-ca-key cluster-config containerd-base-dir
        control-plane-taints datastore-ca-crt datastore-client-crt datastore-client-key datastore-servers
        datastore-type disable-rbac disable-system-tuning etcd-apiserver-client-crt etcd-apiserver-client-key
        etcd-ca-crt etcd-ca-key etcd-peer-crt etcd-peer-key etcd-peer-port etcd-port etcd-server-crt etcd-server-key
        extra-node-config-files extra-node-containerd-args extra-node-containerd-config extra-node-etcd-args
        extra-node-k8s-apiserver-proxy-args extra-node-k8s-dqlite-args extra-node-kube-apiserver-args
        extra-node-kube-controller-manager-args extra-node-kube-proxy-args extra-node-kube-scheduler-args
        extra-node-kubelet-args extra-sans front-proxy-ca-crt front-proxy-ca-key front-proxy-client-crt
        front-proxy-client-key k8s-dqlite-port kube-controller-manager-client-crt kube-controller-manager-client-key
        kube-proxy-client-crt kube-proxy-client-key kube-scheduler-client-crt kube-scheduler-client-key
        kubelet-client-crt kubelet-client-key kubelet-crt kubelet-key pod-cidr secure-port service-account-key
        service-cidr
        """)

    static let controlPlaneComponents = ["k8s-dqlite", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    static let workerComponents = ["k8s-apiserver-proxy"]
    static let nodeComponents = ["kube-proxy", "kubelet"]
    static let components = controlPlaneComponents + workerComponents + nodeComponents

    static func argumentKey(of component: String) -> String { "extra-node-\(component)-args" }

    var keys: ConfigKeys {
        let credentials = Self.known.filter { $0.hasSuffix("-crt") || $0.hasSuffix("-key") }
        return ConfigKeys(
            title: "Canonical Kubernetes", known: Self.known, switches: ["disable-rbac", "disable-system-tuning"],
            refused: [
                (credentials, "the cluster creates its own certificates and keys"),
                (["datastore-servers", "etcd-peer-port", "etcd-port"], "the datastore is k8s-dqlite"),
                (["disable-rbac"], "a host may access only its own objects"),
                (["control-plane-taints"], "set the taints of the pool"),
            ])
    }

    /// Returns the settings that follow from the cluster. With its own directory for containerd, k8sd leaves the
    /// system's alone.
    func determined(podCIDR: String, serviceCIDR: String) -> JSONValue {
        [
            "pod-cidr": .string(podCIDR), "service-cidr": .string(serviceCIDR), "datastore-type": "k8s-dqlite",
            "k8s-dqlite-port": 9000, "secure-port": JSONValue(NodeSpecification.apiServerPort),
            "containerd-base-dir": .string(dataDirectory),
        ]
    }

    func normalized(_ config: JSONValue, version: String, network: NetworkSpec) -> NormalizedConfig {
        var own = determined(podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR)
        // The snap's containerd and etcd do not run.
        for key in ["extra-node-containerd-args", "extra-node-containerd-config", "extra-node-etcd-args"] {
            own[key] = .object([:])
        }
        var result = keys.normalized(config, determined: own)
        let key = Self.argumentKey(of: "kube-apiserver")
        for (flag, needed) in ownedAPIServerArguments.sorted(by: { $0.key < $1.key }) {
            guard let given = config[key, "--\(flag)"], given.argumentText != needed else { continue }
            result.overridden.append(
                "cluster.config.\(key) has --\(flag)=\(given.encodedText), but hosts need \(needed)")
        }
        return result
    }

    func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError] {
        let config = values["cluster", "config"] ?? [:]
        var problems = keys.problems(in: config)
        for key in Self.components.map(Self.argumentKey) {
            guard let given = config[key], !Self.areArguments(given) else { continue }
            let detail = #"must be an object such as {--profiling: "false"}, with values of one line"#
            problems.append(.invalid("values.cluster.config.\(key)", given, detail))
        }
        // The programs of later versions need the libraries of a base snap.
        if let version = SemanticVersion(kubernetesVersion), !(32...33).contains(version.minor) {
            problems.append(.invalid("kubernetesVersion", .string(kubernetesVersion), "must be 1.32 or 1.33"))
        }
        if values["options", "kubernetes", "arm64Uri"]?.stringValue != nil {
            problems.append(Self.unsupported("values.options.kubernetes.arm64Uri", "ARM64"))
        }
        return problems
    }

    private static func areArguments(_ given: JSONValue) -> Bool {
        guard let arguments = given.objectValue else { return given.isNull }
        return arguments.allSatisfy { flag, value in
            let isLine = value.isNull || value.argumentText?.contains(where: \.isNewline) == false
            return isLine && flag.hasPrefix("-") && flag.allSatisfy { $0.isLetter || $0.isNumber || "-_".contains($0) }
        }
    }

    /// Source: "Limitations" in Palette's "Architecture".
    func problems(cluster: EdgeCluster) -> [FieldError] {
        var problems: [FieldError] = []
        if cluster.json["spec", "fips"]?.boolValue == true {
            problems.append(Self.unsupported("spec.fips", "FIPS mode"))
        }
        if cluster.json["spec", "network", "overlay"]?.objectValue != nil {
            problems.append(Self.unsupported("spec.network.overlay", "a network overlay"))
        }
        return problems
    }

    private static func unsupported(_ field: String, _ feature: String) -> FieldError {
        .forbidden(field, "Canonical Kubernetes does not support \(feature): remove this, or use another distribution")
    }

    func problems(changing old: JSONValue, to new: JSONValue) -> [FieldError] {
        let path = [Self.argumentKey(of: "kube-apiserver")]
        let flag = "--" + Hardening.encryptionFlag
        let encryption = Hardening.encryptionProblems(at: path, changing: old, to: new) { $0[flag] }
        let domain = domainProblems(at: ["cluster-config", "dns", "cluster-domain"], changing: old, to: new)
        guard domain.isEmpty else { return domain + encryption }
        return encryption + FixedSetting.problems(changing: fixedSettings(old), to: fixedSettings(new))
    }

    func review(_ values: JSONValue, ofKubernetes version: String, against schema: ProgramSchema) -> SettingsReview {
        var review = SettingsReview(against: schema, ofKubernetes: version)
        let path = "cluster.config.\(Self.argumentKey(of: "kubelet"))"
        // This kubelet may set the labels of roles, as k8sd's own arguments do.
        let flags = KubeletFlags(givenArguments(of: "kubelet", in: values).filter { $0.name != "node-labels" })
        review.check(kubelet: flags, at: path, over: [:], at: path)
        return review
    }

    private func givenArguments(of program: String, in values: JSONValue) -> [(name: String, value: String)] {
        (values["cluster", "config", Self.argumentKey(of: program)]?.objectValue ?? [:]).compactMap { name, value in
            value.argumentText.map { (String(name.drop { $0 == "-" }), $0) }
        }
    }

    private func fixedSettings(_ values: JSONValue) -> [FixedSetting] {
        let programs: [(String, Hardening.Component)] = [
            ("kube-apiserver", .apiServer), ("kube-controller-manager", .controllerManager), ("kubelet", .kubelet),
        ]
        let features = values["cluster", "config", "cluster-config"] ?? .null
        return [FixedSetting(path: "cluster-config", value: features, reason: "only `k8s bootstrap` reads it")]
            + programs.flatMap {
                FixedSetting.all(of: $1, in: givenArguments(of: $0, in: values), at: Self.argumentKey(of: $0))
            }
    }

    func installsKubeProxy(values: JSONValue) -> Bool { true }

    func podPrefixes(isIPv6: Bool, values: JSONValue) -> ClosedRange<Int> {
        let arguments = values["cluster", "config", Self.argumentKey(of: "kube-controller-manager")]
        return PodNetwork.prefixes(isIPv6: isIPv6) { arguments?["--\($0)"]?.argumentText }
    }

    var valueUses: [(path: String, use: ValueUse)] {
        var uses = Self.components.map {
            (path: "cluster.config.\(Self.argumentKey(of: $0))", use: ValueUse.reconfiguration)
        }
        uses.append(("cluster.config", .join))
        return uses
    }

    var storageValues: [[String]] {
        ["k8s-dqlite", "kube-apiserver"].map { ["cluster", "config", Self.argumentKey(of: $0)] }
    }
}
