import APIMachinery
public import Administration
import ClusterControllers
import CorbelAPI
import HostRegistration
import OCI
import Reports
import ResourceClient

/// The tar archive of a ``SupportBundle``.
///
///     summary.txt       what `corbel explain` prints, and what is missing
///     hub/status.json   the hub's version and readiness
///     hub/PLURAL.json   the cluster's objects and events, with only the fields in `SharedFields`
///     site/state.txt    the site's nodes, workloads, events and Cluster API objects
///     hosts/NAME.log    what `corbel host logs` prints
///
/// It contains no Secret, and the values of the project's Secrets are masked in every file.
public struct SupportArchive: Sendable {
    /// The most objects in one list.
    private static let listLimit = 200

    /// What the archive lacks, and why.
    public private(set) var missing: [String] = []
    /// The name for the archive's file.
    public let fileName: String

    private let bundle: SupportBundle
    private var mask = SecretMask()
    private var members: [UInt8] = []

    /// Collects what is available now.
    ///
    /// - Throws: The hub's `StatusError` if the Secrets cannot be read, unless the user may not read them.
    public init(_ bundle: SupportBundle, hub: AdministrationClient) async throws {
        self.bundle = bundle
        fileName = "\(bundle.cluster.name)-support-\(bundle.now.rfc3339.filter { $0 != ":" && $0 != "-" }).tar"
        do {
            mask = SecretMask(try await secrets())
        } catch let error as StatusError where error.reason == .forbidden {
            missing.append("the masking of Secrets that messages quote: \(error.message)")
        }
        try await collect("hub/status.json") { try await hub.status().json.prettyText }
        let updates = try await addObjects()
        try await addHosts()
        let explanation = Explanation(bundle.cluster, updates: updates, hosts: bundle.hosts, now: bundle.now)
        let title = "\(bundle.cluster.namespace)/\(bundle.cluster.name) at \(bundle.now)"
        let lines = ["\(title), collected by Corbel \(CorbelVersion.current)", "", explanation.text]
        add("summary.txt", (lines + missing.map { "missing: \($0)" }).joined(separator: "\n") + "\n")
    }

    /// The content of the archive's file.
    public var bytes: [UInt8] { members + [UInt8](repeating: 0, count: 2 * TarHeader.blockSize) }

    /// Returns the project's Secrets, except those of other clusters and the hosts' responses.
    private func secrets() async throws -> [Secret] {
        var secrets: [Secret] = []
        for selector in ["\(WellKnown.clusterName)=\(bundle.cluster.name)", "!\(WellKnown.clusterName)"] {
            var options = ListOptions(namespace: bundle.cluster.namespace)
            options.labelSelector = selector
            options.fieldSelector = "type!=\(EdgeHost.logsType)"
            secrets += try await bundle.client.list(Secret.groupKind, options).items.map { Secret($0) }
        }
        return secrets
    }

    /// Adds the objects at the hub, and returns the updates among them.
    private mutating func addObjects() async throws -> [ClusterUpdate] {
        let (cluster, client) = (bundle.cluster, bundle.client)
        add("hub/edgeclusters.json", Self.text(of: [Unstructured(cluster)]))
        add("hub/edgehosts.json", Self.text(of: bundle.hosts.map { Unstructured($0) }))
        var updates: [ClusterUpdate] = []
        let own = [
            ClusterUpdate.definition, ClusterRevision.definition, EtcdSnapshot.definition, ClusterRestore.definition,
            AlertLog.definition,
        ]
        let derived = EditRules.kinds.filter { $0.group != APIGroup.providers }
        for kind in own + (cluster.isAtSite ? [] : derived) {
            try await collect("hub/\(kind.plural).json") {
                let objects = try await Self.list(kind.groupKind, of: cluster, client: client)
                if kind.groupKind == ClusterUpdate.groupKind { updates = objects.map { ClusterUpdate($0) } }
                return Self.text(of: objects)
            }
        }
        let subjects = Set([cluster.name] + cluster.openUpdates + bundle.hosts.map(\.name)).sorted()
        try await collect("hub/events.json") {
            var events: [Unstructured] = []
            var options = ListOptions(namespace: cluster.namespace)
            options.limit = Self.listLimit
            for name in subjects {
                options.fieldSelector = "involvedObject.name=\(name)"
                events += try await client.list(Event.groupKind, options).items
            }
            return Self.text(of: events)
        }
        return updates
    }

    /// Returns the cluster's objects of a kind. Not all kinds have the cluster's label.
    private static func list(
        _ kind: GroupKind, of cluster: EdgeCluster, client: any ResourceClient
    ) async throws -> [Unstructured] {
        var options = ListOptions(namespace: cluster.namespace)
        options.limit = listLimit
        switch kind {
        case EtcdSnapshot.groupKind, ClusterRestore.groupKind:
            options.fieldSelector = "spec.clusterName=\(cluster.name)"
        case AlertLog.groupKind: options.fieldSelector = "metadata.name=\(cluster.name)"
        default: options.labelSelector = "\(WellKnown.clusterName)=\(cluster.name)"
        }
        return try await client.list(kind, options).items
    }

    private mutating func addHosts() async throws {
        let client = bundle.client
        for part in bundle.parts {
            guard part.state == .received else {
                missing.append("\(part.path): \(part.state.rawValue)")
                continue
            }
            try await collect(part.path, isFromHost: true) {
                guard let text = try await client.response(to: part.kind, of: part.host) else {
                    throw StatusError(.notFound, "another command has fetched it first")
                }
                return text
            }
        }
        if bundle.cluster.controlPlaneMembers.isEmpty { missing.append("site/state.txt: there is no control plane") }
        guard !bundle.omittedHosts.isEmpty else { return }
        missing.append(
            "\(bundle.omittedHosts.count) hosts beyond the first \(SupportBundle.hostLimit): use `corbel host logs`")
    }

    /// Adds a file, or records why its content cannot be read.
    private mutating func collect(
        _ path: String, isFromHost: Bool = false, _ read: () async throws -> String
    ) async throws {
        do {
            add(path, try await read(), isFromHost: isFromHost)
        } catch let error as StatusError {
            missing.append("\(path): \(error.message)")
        }
    }

    /// - Parameter isFromHost: Whether the host has applied `CredentialMask` already, which is slow for long texts.
    private mutating func add(_ path: String, _ text: String, isFromHost: Bool = false) {
        let masked = mask.mask(text)
        let content = Array((isFromHost ? masked : CredentialMask.mask(masked)).utf8)
        let header = TarHeader(name: "support-bundle/\(path)", size: Int64(content.count))
        members += header.block + content + [UInt8](repeating: 0, count: header.padding)
    }

    private static func text(of objects: [Unstructured]) -> String {
        JSONValue.array(objects.map(SharedFields.of)).prettyText + "\n"
    }
}
