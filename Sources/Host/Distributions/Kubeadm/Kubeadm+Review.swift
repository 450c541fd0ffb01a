public import CorbelAPI

extension Kubeadm {
    /// The programs of the control plane, by their keys in a ClusterConfiguration.
    private static let controlPlanePrograms = [
        ("apiServer", "kube-apiserver"), ("controllerManager", "kube-controller-manager"),
        ("scheduler", "kube-scheduler"),
    ]
    /// What kubeadm mounts into the pods of the API server and of the controller manager.
    private static let certificateMounts = [
        certificateDirectory, "/etc/ssl/certs", "/etc/ca-certificates", "/etc/pki", "/usr/share/ca-certificates",
        "/usr/local/share/ca-certificates",
    ]

    public func review(
        _ values: JSONValue, ofKubernetes version: String, against schema: ProgramSchema
    )
        -> SettingsReview?
    {
        var review = SettingsReview(against: schema, ofKubernetes: version)
        let (config, path) = (values["cluster", "config"] ?? [:], "cluster.config")
        for (key, document) in config.objectValue ?? [:] {
            if let type = schema.documents[key] { review.check(document, against: type, at: "\(path).\(key)") }
        }
        let lists =
            Self.controlPlanePrograms.map { (["clusterConfiguration", $0.0, "extraArgs"], $0.1) }
            + ["initConfiguration", "joinConfiguration"].map {
                ([$0, "nodeRegistration", "kubeletExtraArgs"], "kubelet")
            }
        for (keys, program) in lists {
            for (name, value) in Self.arguments(config[path: keys]) {
                review.check(flag: name, value, of: program, at: ([path] + keys + [name]).joined(separator: "."))
            }
        }
        for key in ["kubeletConfiguration", "kubeProxyConfiguration"] {
            for (gate, value) in config[key, "featureGates"]?.objectValue ?? [:] {
                review.check(featureGate: gate, value == true, at: "\(path).\(key).featureGates")
            }
        }
        let kubeletFlags = lists.filter { $0.1 == "kubelet" }.flatMap { Self.arguments(config[path: $0.0]) }.map(\.name)
        review.check(
            kubelet: config["kubeletConfiguration"] ?? [:], beside: kubeletFlags, at: "\(path).kubeletConfiguration")
        review.check(kubeadm: config, at: path)
        return review
    }

    /// Returns the configuration with a read-only volume for each file that a flag names and that the program's pod
    /// would not see. The program would exit, and the user can have meant nothing else.
    func mountingFiles(of given: JSONValue) -> JSONValue {
        var config = given
        for (key, _) in Self.controlPlanePrograms {
            let component = config["clusterConfiguration", key] ?? [:]
            var volumes = component["extraVolumes"]?.arrayValue ?? []
            let own = ["/etc/kubernetes/controller-manager.conf", "/etc/kubernetes/scheduler.conf"]
            for (name, file) in Self.arguments(component["extraArgs"]) where file.wholeMatch(of: /\/[^,:]+/) != nil {
                let mounts =
                    volumes.compactMap { $0["mountPath"]?.stringValue } + own
                    + (key == "scheduler" ? [] : Self.certificateMounts)
                guard name.contains(/(?:file|config|certificate|-key|-authority)$/),
                    !mounts.contains(where: { file == $0 || file.hasPrefix($0.hasSuffix("/") ? $0 : $0 + "/") })
                else { continue }
                volumes.append([
                    "name": .string("file-" + String(StableHash.of(file.utf8), radix: 36)), "hostPath": .string(file),
                    "mountPath": .string(file), "readOnly": true, "pathType": "File",
                ])
                config["clusterConfiguration", key, "extraVolumes"] = .array(volumes)
            }
        }
        return config
    }

    fileprivate static func arguments(_ list: JSONValue?) -> [(name: String, value: String)] {
        (list?.arrayValue ?? []).compactMap { entry in
            entry["name"]?.stringValue.flatMap { name in entry["value"]?.stringValue.map { (name, $0) } }
        }
    }
}

// The rules that neither kubeadm nor the control plane can report. Sources: their packages `validation` and `options`.
extension SettingsReview {
    /// The flags of the API server that need another one, or exclude it.
    private static let pairs: [(flag: String, other: String, isNeeded: Bool)] = [
        ("oidc-issuer-url", "oidc-client-id", true), ("oidc-client-id", "oidc-issuer-url", true),
        ("authentication-config", "oidc-issuer-url", false), ("authorization-config", "authorization-mode", false),
        ("admission-control", "enable-admission-plugins", false),
    ]
    /// The flags of the API server that must not be negative.
    private static let counts = [
        "audit-log-maxage", "audit-log-maxbackup", "audit-log-maxsize", "max-mutating-requests-inflight",
        "max-requests-inflight", "min-request-timeout", "request-timeout",
    ]

    fileprivate mutating func check(kubeadm config: JSONValue, at path: String) {
        let (cluster, place) = (config["clusterConfiguration"] ?? [:], "\(path).clusterConfiguration")
        for gate in cluster["featureGates"]?.objectValue?.keys ?? [] {
            check(choice: gate, ofFlag: "feature-gates", of: "kubeadm", at: "\(place).featureGates")
        }
        let algorithms = ["ECDSA-P256", "ECDSA-P384", "RSA-2048", "RSA-3072", "RSA-4096"]
        check(cluster, ["encryptionAlgorithm"], isOneOf: algorithms, at: place)
        for name in cluster["apiServer", "certSANs"]?.stringList ?? []
        where IPAddress(name) == nil && !Self.isDNSName(name.trimmingPrefix("*.")) {
            reject(.string(name), at: "\(place).apiServer.certSANs", "an IP address or a DNS name in lower case")
        }
        if let domain = cluster["networking", "dnsDomain"]?.stringValue, !domain.isEmpty,
            !Self.isDNSName(domain[...])
        {
            reject(.string(domain), at: "\(place).networking.dnsDomain", "a DNS name in lower case")
        }
        if let repository = cluster["imageRepository"]?.stringValue, repository.contains("://") {
            reject(.string(repository), at: "\(place).imageRepository", "a registry and a path, without a scheme")
        }
        for key in ["initConfiguration", "joinConfiguration"] {
            let policies = ["Always", "IfNotPresent", "Never"]
            check(config, [key, "nodeRegistration", "imagePullPolicy"], isOneOf: policies, at: path)
        }
        check(config, ["kubeProxyConfiguration", "mode"], isOneOf: ["iptables", "ipvs", "nftables"], at: path)
        let flags = Dictionary(Kubeadm.arguments(cluster["apiServer", "extraArgs"]).map { ($0.name, $0.value) }) { $1 }
        check(apiServer: flags, at: "\(place).apiServer.extraArgs")
        let kubelet = config["kubeletConfiguration"] ?? [:]
        guard flags["kubelet-certificate-authority"] != nil, kubelet["serverTLSBootstrap"] != true,
            kubelet["tlsCertFile"] == nil
        else { return }
        warnings.append(
            "with kubelet-certificate-authority, the API server refuses the certificates that kubelets sign, "
                + "so `kubectl logs` and `exec` fail: remove the flag, or set kubeletConfiguration.serverTLSBootstrap")
    }

    private static func isDNSName(_ name: Substring) -> Bool {
        name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy {
            $0.wholeMatch(of: /[a-z0-9](?:[-a-z0-9]*[a-z0-9])?/) != nil
        }
    }

    private mutating func check(apiServer flags: [String: String], at path: String) {
        for (flag, other, isNeeded) in Self.pairs where flags[flag] != nil && (flags[other] != nil) != isNeeded {
            errors.append(.forbidden("\(path).\(flag)", "\(isNeeded ? "needs" : "excludes") the flag \(other)"))
        }
        for flag in Self.counts {
            if let value = flags[flag], value.hasPrefix("-") {
                reject(.string(value), at: "\(path).\(flag)", "0 or more")
            }
        }
        for (mode, file) in [("Webhook", "authorization-webhook-config-file"), ("ABAC", "authorization-policy-file")]
        where flags["authorization-mode"]?.contains(mode) == true && flags[file] == nil {
            errors.append(.forbidden("\(path).authorization-mode", "\(mode) needs the flag \(file)"))
        }
        if let chance = flags["goaway-chance"], Double(chance).map({ !(0...0.02).contains($0) }) == true {
            reject(.string(chance), at: "\(path).goaway-chance", "from 0 to 0.02")
        }
        if let url = flags["oidc-issuer-url"], !url.hasPrefix("https://") {
            reject(.string(url), at: "\(path).oidc-issuer-url", "a URL with https")
        }
        let enabled = flags["enable-admission-plugins"] ?? Hardening.admissionPlugins
        for plugin in flags["disable-admission-plugins"]?.split(separator: ",") ?? []
        where enabled.split(separator: ",").contains(plugin) {
            let detail =
                "is enabled too: set enable-admission-plugins without it (by default \(Hardening.admissionPlugins))"
            errors.append(.invalid("\(path).disable-admission-plugins", .string(String(plugin)), detail))
        }
    }
}
