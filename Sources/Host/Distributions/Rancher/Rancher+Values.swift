import CorbelAPI
import HostStateMachine

/// `cluster.config` has the keys of the program's `config.yaml`.
extension Rancher {
    private static let apiServerKey = "kube-apiserver-arg"
    private static let refused: [(keys: String, reason: String)] = [
        ("agent-token agent-token-file server token token-file", "the site determines how a host joins"),
        ("advertise-address node-ip node-name with-node-id", "the host's name and address are used"),
        ("advertise-port apiserver-bind-address supervisor-port", "hosts expect the usual ports"),
        ("cluster-reset cluster-reset-restore-path", "use `corbel cluster restore`"),
        (
            RancherFlags.server.filter { $0.hasPrefix("etcd-s3") || $0.hasPrefix("etcd-snapshot-") }.sorted()
                .joined(separator: " "), "Corbel takes the snapshots, and encrypts them: use `spec.backup`"
        ),
        ("config rootless", "Corbel runs the program"),
        (
            "datastore-cafile datastore-certfile datastore-endpoint datastore-keyfile disable-agent disable-apiserver "
                + "disable-etcd",
            "every control-plane host has a node, an API server and an etcd member"
        ),
        (
            "default-runtime disable-default-registry-endpoint docker embedded-registry nonroot-devices "
                + "private-registry snapshotter",
            "pods run in the containerd that Corbel starts, so configure that"
        ),
    ]

    var keys: ConfigKeys {
        ConfigKeys(
            title: title, known: agentFlags.union(serverFlags), switches: RancherFlags.switches,
            obsolete: ["no-deploy": "disable", "no-flannel": "the network layer, since Flannel is off anyway"],
            refused: Self.refused.map { (keys: ConfigKeys.list($0.keys), reason: $0.reason) })
    }

    /// Returns the settings that follow from the cluster. The program's own balancers take `lb-server-port` and the
    /// port below it, and its cloud controller would give Nodes provider IDs that are not Corbel's. Its own
    /// snapshots are not encrypted, and would take the room that Corbel's need.
    private func determined(podCIDR: String, serviceCIDR: String) -> JSONValue {
        fixed.overlaid(with: [
            "cluster-cidr": .string(podCIDR), "service-cidr": .string(serviceCIDR),
            "container-runtime-endpoint": .string("unix://\(Self.containerd)"), "disable-cloud-controller": true,
            "etcd-disable-snapshots": true, "lb-server-port": 6446, "write-kubeconfig": .string(layout.adminKubeconfig),
        ])
    }

    func normalized(_ config: JSONValue, version: String, network: NetworkSpec) -> NormalizedConfig {
        let implied: JSONValue = [
            "bind-address": "0.0.0.0", "cluster-init": true, "data-dir": .string(dataDirectory),
            "disable-apiserver-lb": false, "https-listen-port": JSONValue(NodeSpecification.apiServerPort),
            // The configuration of `Hardening` takes the place of the program's own.
            "secrets-encryption": true, "secrets-encryption-provider": "aescbc",
        ]
        let own = determined(podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR)
        var result = keys.normalized(config, determined: implied.overlaid(with: own))
        for (flag, value) in Self.list(config[Self.apiServerKey]).map(Self.parse) {
            guard let needed = ownedAPIServerArguments[flag], needed != value else { continue }
            result.overridden.append(
                "cluster.config.\(Self.apiServerKey) has \(flag)=\(value), but hosts need \(needed)")
        }
        let disabled = Self.list(config["disable"] ?? defaults["disable"])
            .flatMap { $0.split(separator: ",") }.map { String($0) }
        let enabled = Self.list(defaults["disable"]).filter { !disabled.contains($0) }
        if !enabled.isEmpty {
            result.overridden.append(
                "cluster.config.disable replaces the default, and so turns on \(enabled.joined(separator: ", ")): "
                    + "add to the list what should stay off")
        }
        return result
    }

    func configuration(_ node: NodeSpecification) -> [HostFile] {
        var config = defaults.overlaid(with: node.config)
            .overlaid(with: determined(podCIDR: node.podCIDR, serviceCIDR: node.serviceCIDR))
        // From 1.36, RKE2 installs Traefik by default. Early releases refuse this flag.
        if serverFlags.contains("ingress-controller"), SemanticVersion(node.kubernetesVersion)?.minor ?? 0 >= 36 {
            config["ingress-controller"] = config["ingress-controller"] ?? "none"
        }
        config["node-name"] = .string(node.nodeName)
        config["node-ip"] = .string(node.nodeIP)
        let lists = [
            "tls-san": node.endpointHosts, "node-label": node.labelArguments, "node-taint": node.taintArguments,
        ]
        for (key, own) in lists where !own.isEmpty { config[key] = JSONValue(Self.list(config[key]) + own) }
        var arguments = defaultArguments(of: node)
        let kubeletFlags = Self.list(config["kubelet-arg"]).map { Self.parse($0).name }
        arguments["kubelet-arg"]?.merge(Reservations.flags(beside: kubeletFlags)) { $1 }
        // RKE2 puts its argument for this key first, so the default would replace it.
        if config["audit-policy-file"] != nil { arguments[Self.apiServerKey]?["audit-policy-file"] = nil }
        // etcd does not start with cipher suites if it only speaks TLS 1.3.
        let minimum = Self.list(config["etcd-arg"]).map(Self.parse).last { $0.name == "tls-min-version" }
        if minimum?.value == "TLS1.3" { arguments["etcd-arg"]?["cipher-suites"] = nil }
        for (key, usual) in arguments {
            let owned = key == Self.apiServerKey ? ownedAPIServerArguments : [:]
            config[key] = JSONValue(Self.merge(Self.list(config[key]), over: usual, under: owned))
        }
        if node.role == .worker {
            for key in serverFlags { config[key] = nil }
        }
        return [HostFile(path: configurationPath, text: config.prettyText + "\n", mode: 0o600)]
    }

    /// The arguments of components that the layer may replace.
    private func defaultArguments(of node: NodeSpecification) -> [String: [String: String]] {
        [
            Self.apiServerKey: hardened(
                .apiServer, hardening.arguments(enforcing: PodSecurityLevel(values: node.values))),
            "kube-controller-manager-arg": hardened(.controllerManager),
            "kube-scheduler-arg": hardened(.scheduler), "kubelet-arg": hardened(.kubelet, ["cgroup-driver": "systemd"]),
            "etcd-arg": etcdArguments,
        ]
    }

    /// These go into etcd's configuration file, where the suites have to be a list in YAML.
    ///
    /// Source: `ToConfigFile` in `pkg/daemons/executor` of K3s.
    private var etcdArguments: [String: String] {
        var arguments = hardened(.etcd)
        if let suites = arguments["cipher-suites"] { arguments["cipher-suites"] = "[\(suites)]" }
        return arguments
    }

    private static func merge(
        _ given: [String], over usual: [String: String], under owned: [String: String]
    ) -> [String] {
        let names = Set(given.map { parse($0).name })
        let added = usual.filter { !names.contains($0.key) }.merging(owned) { $1 }
        return given.filter { owned[parse($0).name] == nil } + added.map { "\($0.key)=\($0.value)" }.sorted()
    }

    /// A flag that may be repeated takes a list or a single value.
    static func list(_ value: JSONValue?) -> [String] {
        guard let value else { return [] }
        return (value.arrayValue ?? [value]).compactMap(\.argumentText)
    }

    private static func parse(_ argument: String) -> (name: String, value: String) {
        let text = argument.drop { $0 == "-" }
        guard let sign = text.firstIndex(of: "=") else { return (String(text), "true") }
        return (String(text[..<sign]), String(text[sign...].dropFirst()))
    }

    func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError] {
        let config = values["cluster", "config"] ?? [:]
        var problems = keys.problems(in: config)
        for (key, value) in config.objectValue ?? [:] where Self.list(value).count != (value.arrayValue?.count ?? 1) {
            let detail = "must be a string, a number, a Boolean or a list of these, such as [profiling=false]"
            problems.append(FieldError(.typeInvalid, "values.cluster.config.\(key)", value: value, detail))
        }
        let limits = firstVersions.compactMap { SemanticVersion($0) }
        if let version = SemanticVersion(kubernetesVersion),
            let limit = limits.first(where: { $0.minor >= version.minor }), version < limit
        {
            problems.append(.invalid("kubernetesVersion", .string(kubernetesVersion), "must be \(limit) or later"))
        }
        return problems
    }

    func review(_ values: JSONValue, ofKubernetes version: String, against schema: ProgramSchema) -> SettingsReview {
        var review = SettingsReview(against: schema, ofKubernetes: version)
        func items(_ key: String) -> [String] {
            Self.list(values["cluster", "config", key]).flatMap { $0.split(separator: ",").map(String.init) }
        }
        let path = "cluster.config.kubelet-arg"
        let flags = KubeletFlags(Self.list(values["cluster", "config", "kubelet-arg"]).map(Self.parse))
        review.check(kubelet: flags, at: path, over: [:], at: path)
        review.check(labels: items("node-label"), at: "cluster.config.node-label")
        review.check(taints: items("node-taint"), at: "cluster.config.node-taint")
        return review
    }

    private func fixedSettings(_ values: JSONValue) -> [FixedSetting] {
        let programs: [(String, Hardening.Component)] = [
            (Self.apiServerKey, .apiServer), ("kube-controller-manager-arg", .controllerManager), ("etcd-arg", .etcd),
            ("kubelet-arg", .kubelet),
        ]
        let config = values["cluster", "config"] ?? [:]
        let taints = Self.list(config["node-taint"]).filter(KubeletFlags.isTaint).sorted()
        return programs.flatMap { FixedSetting.all(of: $1, in: Self.list(config[$0]).map(Self.parse), at: $0) }
            + [FixedSetting(path: "node-taint", value: JSONValue(taints), reason: FixedSetting.registration)]
            + ["cluster-dns", "cni"].map {
                FixedSetting(path: $0, value: config[$0] ?? defaults[$0] ?? .null, reason: "running pods depend on it")
            }
    }

    func problems(changing old: JSONValue, to new: JSONValue) -> [FieldError] {
        let encryption = Hardening.encryptionProblems(at: [Self.apiServerKey], changing: old, to: new) { arguments in
            let found = Self.list(arguments).map(Self.parse).last { $0.name == Hardening.encryptionFlag }
            return found.map { JSONValue.string($0.value) }
        }
        return domainProblems(at: ["cluster-domain"], changing: old, to: new) + encryption
            + FixedSetting.problems(changing: fixedSettings(old), to: fixedSettings(new))
    }

    func installsKubeProxy(values: JSONValue) -> Bool {
        values["cluster", "config", "disable-kube-proxy"]?.argumentText != "true"
    }

    func podPrefixes(isIPv6: Bool, values: JSONValue) -> ClosedRange<Int> {
        let arguments = Self.list(values["cluster", "config", "kube-controller-manager-arg"]).map(Self.parse)
        return PodNetwork.prefixes(isIPv6: isIPv6) { flag in arguments.last { $0.name == flag }?.value }
    }

    var valueUses: [(path: String, use: ValueUse)] {
        // Labels are set at every start: see `updateMutableLabels` in `pkg/agent` of K3s.
        [("cluster.config.node-taint", .join), ("cluster.config", .reconfiguration)]
    }

    var storageValues: [[String]] { ["etcd-arg", "etcd-image", Self.apiServerKey].map { ["cluster", "config", $0] } }
}
