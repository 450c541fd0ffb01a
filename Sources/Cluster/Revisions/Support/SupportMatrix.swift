public import CorbelAPI

/// Which configurations have run, and which should work. `make reference` generates
/// `docs/reference/support-matrix.md` from it.
public enum SupportMatrix {
    /// How far a configuration is supported.
    public enum Level: String, Sendable {
        /// It has run with the real components.
        case tested
        /// It is built from the components' documentation, and has not run with them.
        case preview
        case unlisted
    }

    /// All combinations of some values.
    public struct Row: Sendable {
        public var level: Level
        public var distribution: Distribution
        /// The minor versions of Kubernetes 1.
        public var minors: ClosedRange<Int>
        /// Linux distributions, each with or without its version.
        public var systems = ["debian", "ubuntu", "opensuse"]
        /// Words in the name of the CNI layer's pack.
        public var networks = ["bridge", "calico", "flannel", "cilium"]
        /// The same for the CSI layer, which a cluster need not have.
        public var storage = ["local-path", "rook-ceph", "longhorn", "portworx"]
        public var architectures: [Architecture] = [.amd64, .arm64]
        public var includesAgentMode = true
    }

    /// The first row that matches applies.
    public static let rows: [Row] = [
        Row(
            level: .tested, distribution: .kubeadm, minors: 36...36, systems: ["debian-13"],
            networks: ["bridge", "cilium"], storage: ["local-path"], architectures: [.amd64], includesAgentMode: false),
        Row(
            level: .tested, distribution: .kubeadm, minors: 33...33, systems: ["debian-12"], networks: ["bridge"],
            storage: [], architectures: [.amd64]),
        Row(
            level: .tested, distribution: .kubeadm, minors: 29...36, systems: ["debian-12"], networks: ["bridge"],
            storage: [], architectures: [.amd64], includesAgentMode: false),
        Row(
            level: .tested, distribution: .kubeadm, minors: 33...33, systems: ["debian-12"], networks: ["cilium"],
            storage: ["hostpath"], architectures: [.amd64], includesAgentMode: false),
        Row(level: .preview, distribution: .kubeadm, minors: 26...38),
        Row(level: .preview, distribution: .k3s, minors: 29...36),
        Row(level: .preview, distribution: .rke2, minors: 26...36),
        Row(
            level: .preview, distribution: .canonical, minors: 32...33, systems: ["ubuntu"],
            networks: ["calico", "cilium"], storage: ["longhorn"], architectures: [.amd64]),
    ]

    /// The providers of machines, each with what its tests run against.
    public static let providers: [(name: String, level: Level, counterpart: String)] = [
        ("Libvirt", .tested, "libvirtd with QEMU; in the scenario `libvirt`, a machine boots and registers"),
        ("VSphere", .preview, "`vcsim`, which ignores a clone's processors and memory"),
        ("AWS", .preview, "`moto`, which also verifies the signatures"),
        ("GCP", .preview, "a server of ours that checks requests against Google's API description"),
        ("Webhook", .tested, "the lab's server, also in the scenario `autoscale`"),
    ]

    /// Returns a warning for each distinct configuration among the hosts that is not tested.
    ///
    /// - Parameters:
    ///   - osRelease: The Linux distribution of the revision's system pack, if that names one.
    ///   - hosts: Registered hosts. If the cluster names none of them, the revision's architectures count.
    public static func warnings(
        for revision: ClusterRevision, in cluster: EdgeCluster, osRelease: String?, hosts: [EdgeHost]
    ) -> [Finding] {
        // A spare takes over without another plan.
        let names = Set(cluster.pools.flatMap { pool -> [String] in pool.hosts + pool.spares })
        let system = revision.isAgentMode ? nil : osRelease
        var all = hosts.compactMap { host -> HostStack? in
            guard names.contains(host.name), let architecture = host.inventory.architecture else { return nil }
            let staysBooted =
                revision.isAgentMode
                || revision.systemImages.contains { ImageDigest.of(reference: $0) == host.os.digest }
            let booted = staysBooted ? host.inventory.osRelease : nil
            return HostStack(revision: revision, system: system ?? booted, architecture: architecture)
        }
        if all.isEmpty {
            all = revision.architectures.map { HostStack(revision: revision, system: system, architecture: $0) }
        }
        var messages = all.compactMap { stack in
            message(about: stack.description, rows.first(where: stack.matches)?.level ?? .unlisted)
        }
        if cluster.isFIPS, let text = message(about: "FIPS mode", .preview) { messages.append(text) }
        return Set(messages).sorted().prefix(10).map { Finding(.warns, .notTested, message: $0) }
    }

    /// Returns the warning for a provider that is not tested. The case of its name does not matter.
    public static func warning(forProvider name: String) -> Finding? {
        let level = providers.first { $0.name.lowercased() == name.lowercased() }?.level ?? .unlisted
        return message(about: "the provider \(name)", level).map { Finding(.warns, .notTested, message: $0) }
    }

    private static func message(about subject: String, _ level: Level) -> String? {
        guard level != .tested else { return nil }
        return "not tested (\(level.rawValue)): \(subject); see docs/reference/support-matrix.md"
    }
}

/// What one host runs.
private struct HostStack {
    let revision: ClusterRevision
    /// `nil` if it is unknown, which no tested row matches.
    let system: String?
    let architecture: Architecture

    var description: String {
        let parts: [String] = [
            "\(revision.distribution.rawValue) \(revision.kubernetesVersion)", system ?? "an unknown OS",
            architecture.rawValue,
        ]
        let mode: [String] = revision.isAgentMode ? ["agent mode"] : []
        return [parts, mode, packs(.cni), packs(.csi)].flatMap { $0 }.joined(separator: ", ")
    }

    func matches(_ row: SupportMatrix.Row) -> Bool {
        guard let version = SemanticVersion(revision.kubernetesVersion), version.major == 1,
            row.distribution == revision.distribution, row.minors.contains(version.minor),
            row.architectures.contains(architecture), row.includesAgentMode || !revision.isAgentMode,
            packs(.cni).allSatisfy({ Self.name($0, hasOneOf: row.networks) }),
            packs(.csi).allSatisfy({ Self.name($0, hasOneOf: row.storage) })
        else { return false }
        // The name of a layer without a pack says nothing about its manifests.
        let hasNetworkPack = revision.layers.contains { $0.type == .cni && $0.pack != nil }
        if row.level == .tested, !hasNetworkPack { return false }
        guard let system else { return row.level != .tested }
        return Self.name(system, hasOneOf: row.systems)
    }

    private func packs(_ type: LayerType) -> [String] {
        revision.layers.filter { $0.type == type }.map { $0.pack ?? $0.name }
    }

    private static func name(_ name: String, hasOneOf words: [String]) -> Bool {
        // Calico's chart has the name of its operator.
        let text: String = name == "tigera-operator" ? "-calico-" : "-\(name)-"
        return words.contains { text.contains("-\($0)-") }
    }
}
