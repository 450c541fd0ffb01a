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
        -> SettingsReview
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
        review.checkKubelets(in: values)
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

    static func arguments(_ list: JSONValue?) -> [(name: String, value: String)] {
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

    fileprivate mutating func checkKubelets(in values: JSONValue) {
        let config = values["cluster", "config", "kubeletConfiguration"] ?? [:]
        let path = "cluster.config.kubeletConfiguration"
        for document in ["initConfiguration", "joinConfiguration"] {
            let registration = values["cluster", "config", document, "nodeRegistration"] ?? [:]
            let place = "cluster.config.\(document).nodeRegistration"
            let flags = KubeletFlags(Kubeadm.arguments(registration["kubeletExtraArgs"]))
            check(kubelet: flags, at: "\(place).kubeletExtraArgs", over: config, at: path)
            let taints = registration["taints"]?.arrayValue?.filter { $0.objectValue != nil } ?? []
            check(taints: taints.map(KubeadmConfiguration.text(ofTaint:)), at: "\(place).taints")
            for flag in ["hostname-override", "node-ip"] where !flags.items(of: flag).isEmpty {
                warnings.append("\(place).kubeletExtraArgs.\(flag) has no effect: a node gets it from its EdgeHost")
            }
        }
        let staged = KubeletFlags(inStages: values["stages"] ?? [:])
        let place = "stages.KUBELET_EXTRA_ARGS"
        for (name, value) in staged.arguments { check(flag: name, value, of: "kubelet", at: "\(place).\(name)") }
        check(kubelet: staged, at: place, over: config, at: path)
    }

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
            if config[key, "dryRun"] == true { reject(true, at: "\(path).\(key).dryRun", "false, or no host starts") }
            let policies = ["Always", "IfNotPresent", "Never"]
            check(config, [key, "nodeRegistration", "imagePullPolicy"], isOneOf: policies, at: path)
        }
        if config["joinConfiguration", "controlPlane", "certificateKey"] != nil {
            let detail = "control-plane hosts get the CAs from their site: remove it"
            errors.append(.forbidden("\(path).joinConfiguration.controlPlane.certificateKey", detail))
        }
        check(config, ["kubeProxyConfiguration", "mode"], isOneOf: ["iptables", "ipvs", "nftables"], at: path)
        let flags = Dictionary(Kubeadm.arguments(cluster["apiServer", "extraArgs"]).map { ($0.name, $0.value) }) { $1 }
        check(apiServer: flags, at: "\(place).apiServer.extraArgs")
        checkHazards(in: config, apiServer: flags, at: path)
        let kubelet = config["kubeletConfiguration"] ?? [:]
        guard flags["kubelet-certificate-authority"] != nil, kubelet["serverTLSBootstrap"] != true,
            kubelet["tlsCertFile"] == nil
        else { return }
        warnings.append(
            "with kubelet-certificate-authority, the API server refuses the certificates that kubelets sign, "
                + "so `kubectl logs` and `exec` fail: remove the flag, or set kubeletConfiguration.serverTLSBootstrap")
    }

    /// Checks for settings with which the programs start, but the cluster does not work.
    private mutating func checkHazards(in config: JSONValue, apiServer flags: [String: String], at path: String) {
        let cluster = config["clusterConfiguration"] ?? [:]
        for (name, value) in Kubeadm.arguments(cluster["etcd", "local", "extraArgs"])
        where name == "force-new-cluster" && Self.boolean(value) != false {
            let field = "\(path).clusterConfiguration.etcd.local.extraArgs.\(name)"
            errors.append(.forbidden(field, "each member would form a cluster of its own: remove it"))
        }
        if flags["anonymous-auth"].flatMap({ Self.boolean($0) }) == false {
            warnings.append("with anonymous-auth=false, the API server fails kubeadm's probes, and keeps restarting")
        }
        if let modes = flags["authorization-mode"],
            !modes.contains("Node") || !modes.contains("RBAC") || modes.contains("AlwaysAllow")
        {
            warnings.append("authorization-mode is \(modes): hosts need Node and RBAC, and AlwaysAllow admits anybody")
        }
        let domain = cluster["networking", "dnsDomain"] ?? "cluster.local"
        if let own = config["kubeletConfiguration", "clusterDomain"], own != domain {
            warnings.append("kubelet's clusterDomain is \(own.encodedText), but CoreDNS serves \(domain.encodedText)")
        }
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
