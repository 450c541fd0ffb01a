public import CorbelAPI

/// The Kubernetes layer's values for kubeadm: `cluster.config`, with one object for each of kubeadm's documents.
struct KubeadmValues {
    var clusterConfiguration: JSONValue = [:]
    var initConfiguration: JSONValue = [:]
    var joinConfiguration: JSONValue = [:]
    var kubeletConfiguration: JSONValue = [:]
    /// `nil` leaves kube-proxy's configuration to kubeadm.
    var kubeProxyConfiguration: JSONValue?
    let podSecurity: PodSecurityLevel

    private static let known = [
        "clusterConfiguration", "initConfiguration", "joinConfiguration", "kubeletConfiguration",
        "kubeProxyConfiguration",
    ]

    init(_ node: NodeSpecification) throws {
        try node.requireValid(Self.problems(kubernetesVersion: node.kubernetesVersion, values: node.values))
        let config = node.values["cluster", "config"] ?? [:]
        podSecurity = PodSecurityLevel(values: node.values)
        clusterConfiguration = config["clusterConfiguration"] ?? [:]
        initConfiguration = config["initConfiguration"] ?? [:]
        joinConfiguration = config["joinConfiguration"] ?? [:]
        kubeletConfiguration = config["kubeletConfiguration"] ?? [:]
        kubeProxyConfiguration = config["kubeProxyConfiguration"]
    }

    private var ignoredPreflightErrors: [String] {
        [initConfiguration, joinConfiguration]
            .flatMap { $0["nodeRegistration", "ignorePreflightErrors"]?.stringList ?? [] }
            .map { $0.lowercased() == "all" ? "all" : $0 }
    }

    /// Returns the arguments with which kubeadm ignores the layer's preflight errors, and `others`.
    func ignoringPreflightErrors(and others: [String]) -> [String] {
        // kubeadm refuses other names beside this one.
        Self.ignoring(ignoredPreflightErrors.contains("all") ? ["all"] : ignoredPreflightErrors + others)
    }

    /// The same for `kubeadm upgrade`, which reads neither the InitConfiguration nor the JoinConfiguration, but repeats
    /// the check of the kernel and its cgroups from Kubernetes 1.35 on. There, `all` would also turn off the checks of
    /// the cluster's health.
    var ignoringErrorsInUpgrades: [String] {
        Self.ignoring(ignoredPreflightErrors.map { $0 == "all" ? "SystemVerification" : $0 })
    }

    private static func ignoring(_ names: [String]) -> [String] {
        Set(names).sorted().map { "--ignore-preflight-errors=\($0)" }
    }

    /// Returns the problems that would affect every node.
    static func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError] {
        let config = values["cluster", "config"] ?? [:]
        let inexpressible = KubeadmV1beta3.applies(to: kubernetesVersion) ? KubeadmV1beta3.problems(in: config) : []
        return oldVersion(kubernetesVersion) + problems(config) + inexpressible
    }

    private static func oldVersion(_ text: String) -> [FieldError] {
        guard let version = SemanticVersion(text), (version.major, version.minor) < (1, 26) else { return [] }
        return [.invalid("kubernetesVersion", .string(text), "must be 1.26 or later")]
    }

    /// Returns what is invalid, and what would contradict the cluster's own fields.
    private static func problems(_ config: JSONValue) -> [FieldError] {
        let path = "values.cluster.config"
        guard let documents = config.objectValue else {
            return [FieldError(.typeInvalid, path, value: .string(config.typeName), "must be an object")]
        }
        var problems: [FieldError] = []
        for (name, document) in documents {
            if !known.contains(name) {
                problems.append(
                    FieldError(.notSupported, "\(path).\(name)", "supported: \(known.joined(separator: ", "))"))
            } else if document.objectValue == nil {
                problems.append(
                    FieldError(.typeInvalid, "\(path).\(name)", value: .string(document.typeName), "must be an object"))
            }
        }
        return problems + owned.compactMap { problem(config, path, $0) }
            + argumentFields.compactMap { argumentProblem(config, path, $0) } + ownedArgumentProblems(config, path)
    }

    /// The fields with the arguments of programs.
    private static let argumentFields = [
        ["clusterConfiguration", "apiServer", "extraArgs"], ["clusterConfiguration", "controllerManager", "extraArgs"],
        ["clusterConfiguration", "scheduler", "extraArgs"], ["clusterConfiguration", "etcd", "local", "extraArgs"],
        ["initConfiguration", "nodeRegistration", "kubeletExtraArgs"],
        ["joinConfiguration", "nodeRegistration", "kubeletExtraArgs"],
    ]

    /// Rejects the form that arguments had before v1beta4, an object with a field for each, and a wrong quota.
    private static func argumentProblem(_ config: JSONValue, _ path: String, _ place: [String]) -> FieldError? {
        guard let given = config[path: place], !given.isNull else { return nil }
        let isList = given.arrayValue?.allSatisfy { argument in
            argument["name"]?.stringValue != nil && argument["value"]?.stringValue != nil
        }
        let field = "\(path).\(place.joined(separator: "."))"
        guard isList == true else {
            return FieldError(
                .invalid, field, #"must be a list such as [{name: profiling, value: "false"}], with strings as values"#)
        }
        // Users change the quota during an outage, which a wrong one prolongs.
        guard let quota = given.arrayValue?.last(where: { $0["name"] == "quota-backend-bytes" })?["value"],
            Int64(quota.stringValue ?? "").map({ (1..<16 << 20).contains($0) }) ?? true
        else { return nil }
        return .invalid(
            field, quota, "quota-backend-bytes must be a number of bytes from 16 MiB, such as 4294967296 for 4 GiB")
    }

    /// The arguments of the API server that the layer may not set, with the reasons.
    private static let ownedArguments = [
        KubeadmConfiguration.clientCAFlag:
            "the API server has to accept the certificates of the cluster's hosts",
        KubeadmConfiguration.portSharingFlag: "the agent listens on the API server's port at the site's address",
    ]

    private static func ownedArgumentProblems(_ config: JSONValue, _ path: String) -> [FieldError] {
        let arguments = config["clusterConfiguration", "apiServer", "extraArgs"]?.arrayValue ?? []
        return arguments.enumerated().compactMap { index, argument in
            guard let reason = ownedArguments[argument["name"]?.stringValue ?? ""] else { return nil }
            return .forbidden(
                "\(path).clusterConfiguration.apiServer.extraArgs[\(index)]", "cannot be set by the layer: \(reason)")
        }
    }

    /// The fields that follow from the cluster, so that the layer may not set them.
    private static let owned: [(path: [String], instead: String)] = [
        (["clusterConfiguration", "kubernetesVersion"], "the version comes from the layer's pack"),
        (["clusterConfiguration", "clusterName"], "the EdgeCluster's name is used"),
        (["clusterConfiguration", "controlPlaneEndpoint"], "set EdgeCluster `spec.network.controlPlaneEndpoint`"),
        (["clusterConfiguration", "networking", "podSubnet"], "set EdgeCluster `spec.network.podCIDR`"),
        (["clusterConfiguration", "networking", "serviceSubnet"], "set EdgeCluster `spec.network.serviceCIDR`"),
        (["clusterConfiguration", "etcd", "external"], "every control-plane host has an etcd member of its own"),
        (["clusterConfiguration", "etcd", "local", "dataDir"], "hosts keep etcd's data in /var/lib/etcd"),
        (["clusterConfiguration", "certificatesDir"], "hosts keep certificates in /etc/kubernetes/pki"),
        (["initConfiguration", "localAPIEndpoint"], "the host's address and port 6443 are used"),
        (["joinConfiguration", "controlPlane", "localAPIEndpoint"], "the host's address and port 6443 are used"),
        (["initConfiguration", "nodeRegistration", "name"], "the host's name is used"),
        (["joinConfiguration", "nodeRegistration", "name"], "the host's name is used"),
        (["joinConfiguration", "discovery"], "the bootstrap Secret determines how a host joins"),
        (["initConfiguration", "bootstrapTokens"], "tokens come from the bootstrap Secret, never from a profile"),
        (["kubeProxyConfiguration", "clusterCIDR"], "set EdgeCluster `spec.network.podCIDR`"),
    ]

    private static func problem(
        _ config: JSONValue, _ path: String, _ entry: (path: [String], instead: String)
    ) -> FieldError? {
        guard config[path: entry.path] != nil else { return nil }
        return .forbidden(
            "\(path).\(entry.path.joined(separator: "."))", "cannot be set by the layer: \(entry.instead)")
    }
}

extension Kubeadm {
    public var valueUses: [(path: String, use: ValueUse)] {
        var uses: [(String, ValueUse)] = ["apiServer.certSANs", "etcd.local.serverCertSANs", "etcd.local.peerCertSANs"]
            .map { ("clusterConfiguration.\($0)", .certificateNames) }
        uses.append(("clusterConfiguration.certificateValidityPeriod", .certificateRenewal))
        for document in ["initConfiguration", "joinConfiguration"] {
            uses += [
                ("\(document).nodeRegistration.kubeletExtraArgs", .reconfiguration),
                ("\(document).patches", .reconfiguration), (document, .join),
            ]
        }
        return uses.map { ("cluster.config.\($0)", $1) } + [("cluster.config", .reconfiguration)]
    }

    public var etcdVersionValue: [String]? {
        ["cluster", "config", "clusterConfiguration", "etcd", "local", "imageTag"]
    }

    public var storageValues: [[String]] {
        ["etcd", "apiServer"].map { ["cluster", "config", "clusterConfiguration", $0] }
    }

    public func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError] {
        KubeadmValues.problems(kubernetesVersion: kubernetesVersion, values: values)
    }

    public func problems(changing old: JSONValue, to new: JSONValue) -> [FieldError] {
        let path = ["clusterConfiguration", "apiServer", "extraArgs"]
        let encryption = Hardening.encryptionProblems(at: path, changing: old, to: new) { arguments in
            arguments.arrayValue?.last { $0["name"]?.stringValue == Hardening.encryptionFlag }?["value"]
        }
        return domainProblems(at: ["clusterConfiguration", "networking", "dnsDomain"], changing: old, to: new)
            + encryption + FixedSetting.problems(changing: Self.fixedSettings(old), to: Self.fixedSettings(new))
            + Self.issuerProblems(changing: old, to: new)
    }

    /// The first issuer signs new tokens, and all are accepted.
    private static func issuerProblems(changing old: JSONValue, to new: JSONValue) -> [FieldError] {
        let path = ["cluster", "config", "clusterConfiguration"]
        let domain = old[path: path]?["networking", "dnsDomain"]?.stringValue ?? "cluster.local"
        let issuers = [old, new].map { values -> [String] in
            let flags = arguments(values[path: path]?["apiServer", "extraArgs"])
            let given = flags.filter { $0.name == "service-account-issuer" }.map(\.value)
            return given.isEmpty ? ["https://kubernetes.default.svc.\(domain)"] : given
        }
        if issuers[1].contains(issuers[0][0]) { return [] }
        let field = "values.\(path.joined(separator: ".")).apiServer.extraArgs.service-account-issuer"
        let detail = "the tokens of running pods would stop working: repeat the flag with \(issuers[0][0]) for a day"
        return [.invalid(field, JSONValue(issuers[1]), detail)]
    }

    private static func fixedSettings(_ values: JSONValue) -> [FixedSetting] {
        let config = values["cluster", "config"] ?? [:]
        func value(_ path: String) -> JSONValue? { config[path: path.split(separator: ".").map(String.init)] }
        func field(_ path: String, default usual: JSONValue = .null, because reason: String) -> FixedSetting {
            FixedSetting(path: path, value: value(path) ?? usual, reason: reason)
        }
        var settings = [
            field("clusterConfiguration.encryptionAlgorithm", default: "RSA-2048", because: "its CAs have their keys"),
            field("clusterConfiguration.caCertificateValidityPeriod", because: "its CAs are issued already"),
        ]
        let programs: [(String, Hardening.Component)] = [
            ("apiServer", .apiServer), ("controllerManager", .controllerManager), ("etcd.local", .etcd),
        ]
        for (key, program) in programs {
            let path = "clusterConfiguration.\(key).extraArgs"
            settings += FixedSetting.all(of: program, in: arguments(value(path)), at: path)
        }
        for path in ["initConfiguration.nodeRegistration", "joinConfiguration.nodeRegistration"] {
            let flags = "\(path).kubeletExtraArgs"
            settings +=
                FixedSetting.all(of: .kubelet, in: arguments(value(flags)), at: flags) + [
                    field("\(path).taints", because: FixedSetting.registration),
                    field("\(path).criSocket", because: FixedSetting.runningPods),
                ]
        }
        return settings + [
            field("kubeletConfiguration.registerWithTaints", default: [], because: FixedSetting.registration),
            field("kubeletConfiguration.cgroupDriver", default: "systemd", because: FixedSetting.runningPods),
            field("kubeletConfiguration.cgroupRoot", because: FixedSetting.runningPods),
            field("kubeletConfiguration.cgroupsPerQOS", default: true, because: FixedSetting.runningPods),
            field(
                "kubeletConfiguration.staticPodPath", default: "/etc/kubernetes/manifests",
                because: "etcd and the API server would stop"),
            field(
                "kubeletConfiguration.containerRuntimeEndpoint", default: "unix:///run/containerd/containerd.sock",
                because: FixedSetting.runningPods),
            field("kubeletConfiguration.providerID", because: FixedSetting.identity),
        ]
    }

    public func installsKubeProxy(values: JSONValue) -> Bool {
        let config = values["cluster", "config"] ?? [:]
        let skipped = config["initConfiguration", "skipPhases"]?.stringList ?? []
        return config["clusterConfiguration", "proxy", "disabled"]?.boolValue != true
            && Set(skipped).isDisjoint(with: ["addon", "addon/kube-proxy"])
    }

    public func podPrefixes(isIPv6: Bool, values: JSONValue) -> ClosedRange<Int> {
        let manager = values["cluster", "config", "clusterConfiguration"]?["controllerManager", "extraArgs"]?.arrayValue
        func argument(_ name: String) -> String? {
            manager?.last { $0["name"]?.stringValue == name }?["value"]?.stringValue
        }
        return PodNetwork.prefixes(isIPv6: isIPv6, argument: argument)
    }
}
