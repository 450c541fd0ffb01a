public import CorbelAPI
import HostStateMachine

/// The settings with which Kubernetes follows the CIS Kubernetes Benchmark 1.11, whichever distribution sets it up.
///
/// They are defaults: a value of the Kubernetes layer replaces the one of the same name. Every flag exists from
/// Kubernetes 1.26 on. `docs/reference/hardening.md` lists the controls that are left out.
public struct Hardening: Sendable {
    /// A program that is configured by flags.
    enum Component: Sendable {
        case apiServer, controllerManager, scheduler, etcd, kubelet
    }

    /// The file with the key that encrypts Secrets, relative to ``JoinMaterialSource/directory``. As one of the
    /// ``JoinMaterialSource/controlPlaneFiles``, it reaches joining hosts, snapshots and restored clusters.
    public static let encryptionFile = "corbel-encryption.json"
    /// The API server's flag that names this file.
    static let encryptionFlag = "encryption-provider-config"
    /// The directory to which the API server must be able to write.
    static let auditDirectory = "/var/log/kubernetes/audit"

    /// The admission plugins that are enabled beyond Kubernetes' own defaults.
    static let admissionPlugins = "DenyServiceExternalIPs,NodeRestriction"

    /// The cipher suites of TLS 1.2 that both the benchmark and NIST SP 800-52r2 allow.
    private static let cipherSuites = [
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    ]
    private static let minimumTLSVersion = "VersionTLS12"
    /// Threads count too, of which storage systems have thousands.
    private static let processesPerPod = 16_384

    /// The distribution's ``JoinMaterialSource/directory``, which the API server must be able to read.
    let directory: String

    private var encryptionPath: String { "\(directory)/\(Self.encryptionFile)" }
    private var auditPolicyPath: String { "\(directory)/corbel-audit-policy.json" }

    /// Returns the flags of a component, without leading dashes.
    func arguments(of component: Component) -> [(name: String, value: String)] {
        let suites = Self.cipherSuites.joined(separator: ",")
        var flags = ["tls-cipher-suites": suites, "tls-min-version": Self.minimumTLSVersion]
        switch component {
        case .apiServer: flags.merge(apiServerFlags) { $1 }
        case .controllerManager: flags.merge(["profiling": "false", "terminated-pod-gc-threshold": "1000"]) { $1 }
        case .scheduler: flags["profiling"] = "false"
        case .etcd: flags = ["cipher-suites": suites]
        case .kubelet:
            flags["pod-max-pids"] = String(Self.processesPerPod)
            flags["read-only-port"] = "0"
            flags["seccomp-default"] = "true"
        }
        return flags.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) }
    }

    /// Returns the API server's flag for a default Pod Security level, if that needs one.
    func arguments(enforcing level: PodSecurityLevel) -> [String: String] {
        level == .privileged ? [:] : ["admission-control-config-file": admissionPath(level)]
    }

    /// Each level has its own file, so that a change of level changes the flag, and restarts the API server.
    private func admissionPath(_ level: PodSecurityLevel) -> String { "\(directory)/corbel-\(level.rawValue).json" }

    private var apiServerFlags: [String: String] {
        [
            "audit-log-compress": "true", "audit-log-maxage": "30", "audit-log-maxbackup": "10",
            "audit-log-maxsize": "100", "audit-log-path": "\(Self.auditDirectory)/audit.log",
            "audit-policy-file": auditPolicyPath, "enable-admission-plugins": Self.admissionPlugins,
            Self.encryptionFlag: encryptionPath, "profiling": "false",
            "service-account-extend-token-expiration": "false",
        ]
    }

    /// The same as kubelet's flags, as fields of a KubeletConfiguration.
    static let kubeletConfiguration: JSONValue = [
        "podPidsLimit": JSONValue(processesPerPod), "readOnlyPort": 0, "seccompDefault": true,
        "tlsCipherSuites": JSONValue(cipherSuites), "tlsMinVersion": .string(minimumTLSVersion),
    ]

    /// The steps that every control-plane host needs before its API server starts. They cover all levels, since a
    /// joining host takes its flags from the cluster, which may be in the middle of an update.
    var writePolicies: [HostStep] {
        let files = [PodSecurityLevel.baseline, .restricted].map {
            HostFile(path: admissionPath($0), text: $0.admissionConfiguration.encodedText + "\n", mode: 0o600)
        }
        return [writeAuditPolicy] + files.map { HostStep("write \($0.path)", .writeFile($0)) }
    }

    /// The policy records changes, reads of secrets and access to containers, but never a body. Leases and events
    /// would displace all other entries, and wear out the disk.
    var writeAuditPolicy: HostStep {
        let frequent: JSONValue = [
            ["group": "coordination.k8s.io"], ["group": "events.k8s.io"], ["group": "", "resources": ["events"]],
        ]
        let sensitive: JSONValue = [
            "secrets", "configmaps", "pods/attach", "pods/exec", "pods/portforward", "pods/proxy", "nodes/proxy",
            "services/proxy",
        ]
        let rules: [JSONValue] = [
            ["level": "None", "resources": frequent],
            ["level": "Metadata", "resources": [["group": "", "resources": sensitive]]],
            ["level": "None", "verbs": ["get", "list", "watch"]], ["level": "Metadata"],
        ]
        let policy: JSONValue = [
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
            "rules": .array(rules),
        ]
        let file = HostFile(path: auditPolicyPath, text: policy.prettyText + "\n", mode: 0o600)
        return HostStep("write \(file.path)", .writeFile(file))
    }

    /// The step that creates the key of a new cluster. Hosts that join or restore a cluster must not run it.
    ///
    /// Of the other providers, `secretbox` is not approved by FIPS, and `aesgcm` needs a new key every 200,000 writes.
    var createEncryptionKey: HostStep {
        let placeholder = "RANDOM-KEY"
        let key: JSONValue = ["name": "corbel-1", "secret": .string(placeholder)]
        let file = HostFile(path: encryptionPath, text: Self.encryptionConfiguration(keys: [key]), mode: 0o600)
        return HostStep(
            "create the key that encrypts Secrets", .writeKey(file, replacing: placeholder),
            unless: [.fileExists(encryptionPath)])
    }

    /// Returns the content of ``encryptionFile``. The first key encrypts, and all of them decrypt.
    static func encryptionConfiguration(keys: [JSONValue]) -> String {
        let providers: JSONValue = [["aescbc": ["keys": .array(keys)]], ["identity": [:]]]
        let configuration: JSONValue = [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
            "resources": [["resources": ["secrets"], "providers": providers]],
        ]
        return configuration.prettyText + "\n"
    }

    /// Returns the keys in the content of ``encryptionFile``, each as `{name, secret}`. The first encrypts.
    public static func encryptionKeys(in configuration: JSONValue) -> [JSONValue] {
        let provider = configuration["resources"]?.arrayValue?.first?["providers"]?.arrayValue?.first
        return provider?["aescbc", "keys"]?.arrayValue ?? []
    }

    /// Refuses a change of ``encryptionFlag``, since another file may lack the key of the stored Secrets.
    ///
    /// - Parameters:
    ///   - keys: The path of the API server's arguments below `cluster.config`.
    ///   - flag: Finds the flag's value in these arguments.
    static func encryptionProblems(
        at keys: [String], changing old: JSONValue, to new: JSONValue, flag: (JSONValue) -> JSONValue?
    ) -> [FieldError] {
        let path = ["cluster", "config"] + keys
        let running = old[path: path].flatMap(flag)
        if running == new[path: path].flatMap(flag) { return [] }
        let remedy = running.map { "keep \($0.encodedText)" } ?? "remove it"
        let detail = "\(encryptionFlag) cannot change in an existing cluster, whose Secrets may become unreadable"
        return [.forbidden("values.\(path.joined(separator: "."))", "\(detail): \(remedy)")]
    }

    /// Whether the API server refuses Services with `externalIPs`, given the values of the Kubernetes layer in the
    /// notation of any distribution.
    public static func deniesExternalIPs(in values: JSONValue) -> Bool {
        let text = values["cluster", "config"]?.encodedText ?? ""
        guard let list = text.firstMatch(of: /enable-admission-plugins(?:=|":"|","value":")([^"]*)/) else {
            return true
        }
        return list.output.1.contains("DenyServiceExternalIPs")
    }

    /// Returns the cipher suites and TLS versions in the Kubernetes layer's values that FIPS mode does not allow. It
    /// goes by their names, which are the same in the notations of all distributions. A list without suites is
    /// refused too, since it stands for the defaults of Go.
    public static func fipsProblems(in values: JSONValue) -> [FieldError] {
        fipsProblems(in: values["cluster", "config"] ?? [:], at: "cluster.config")
    }

    private static func fipsProblems(in value: JSONValue, at path: String) -> [FieldError] {
        if let object = value.objectValue {
            return object.flatMap { fipsProblems(in: $0.value, at: "\(path).\($0.key)") }
        }
        if let elements = value.arrayValue, !elements.isEmpty {
            return elements.flatMap { element -> [FieldError] in
                // kubeadm's arguments are pairs by now, also if the user wrote an object.
                guard let name = element["name"]?.stringValue, let argument = element["value"] else {
                    return fipsProblems(in: element, at: path)
                }
                return fipsProblems(in: argument, at: "\(path).\(name)")
            }
        }
        let suites = cipherSuites + ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"]
        let text = value.stringValue ?? ""
        let names = text.matches(of: /TLS_\w+_(?:SHA\d*|POLY1305(?:_SHA256)?)|VersionTLS\d+/).map { String($0.output) }
        let setsSuites =
            path.lowercased().contains(/cipher[-_]?suites$/) || text.contains(/^[-_a-z]*cipher[-_]suites(?:=|$)/)
        if setsSuites, names.isEmpty { return [FieldError.notSupported(path, value, supported: suites)] }
        return names.compactMap { name -> FieldError? in
            let allowed = name.hasPrefix("TLS_") ? suites : [minimumTLSVersion]
            return allowed.contains(name) ? nil : FieldError.notSupported(path, .string(name), supported: allowed)
        }
    }
}
