import ClusterControllers
public import ControlLoop
public import CorbelAPI
public import Revisions

/// The settings of a cluster's next revision, from its spec, its EdgeHosts and the Secrets that they name.
public struct ResolvedSettings: Sendable {
    private var settings = ClusterSettings()
    /// The secret values, by their keys in `settings`.
    private var entries: [String: String] = [:]
    private var problems: [ProfileProblem] = []
    /// The members whose `nodeAddresses` exclude the address that they have.
    private var moving: [EdgeHost] = []
    private let fingerprints: Fingerprints

    /// - Parameters:
    ///   - snapshot: The cluster's EdgeHosts and Secrets, and the revision that it runs.
    ///   - fingerprintKey: The hub's key for the cluster's project.
    public init(of cluster: EdgeCluster, in snapshot: Snapshot, fingerprintKey: [UInt8], readYAML: YAMLReader) {
        let find = { (name: String) in snapshot.get(Secret.self, namespace: cluster.namespace, name: name) }
        fingerprints = Fingerprints(of: cluster, hubKey: fingerprintKey, find: find)
        let shared = site(cluster.siteProperties, at: "spec.site", find)
        settings.site = shared
        settings.sshAuthorizedKeys = cluster.sshAuthorizedKeys.sorted()
        settings.backup = cluster.backup
        let revision = (cluster.currentRevision ?? cluster.latestRevision).flatMap {
            snapshot.get(ClusterRevision.self, namespace: cluster.namespace, name: $0)
        }
        settings.caRotation = Self.nextRotation(of: cluster, after: revision)
        settings.endpoints = ClusterEndpoints.next(of: cluster, after: revision?.settings.endpoints)
        let members = snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        for host in members.filter(Self.reads).sorted(by: { $0.name < $1.name }) { add(host, find) }
        addUserData(UserDataDocument(of: cluster, in: snapshot, readYAML))
    }

    /// Whether an EdgeHost may contribute to the settings of its cluster.
    public static func reads(_ host: EdgeHost) -> Bool {
        host.siteStatus.isMember && !(host.site.isEmpty && host.siteStatus.applied.properties.isEmpty)
    }

    /// Returns a resolution of the profiles with the settings, or with their problems.
    ///
    /// A resolution that has settings keeps them. That of a rehearsal does, because it replays real revisions.
    public func added(to resolution: Resolution) -> Resolution {
        switch resolution {
        case .pending: return resolution
        case .invalid(let others): return .invalid(others + problems)
        case .resolved(var resolved):
            let problems = problems + pinnedAddresses(in: ClusterRevision(json: ["spec": resolved.spec]))
            guard problems.isEmpty else { return .invalid(problems) }
            let key = ClusterRevision.fields.settings.key
            guard settings != ClusterSettings(), resolved.spec[key] == nil else { return resolution }
            resolved.spec[key] = settings.json
            resolved.layerSecrets[ClusterSettings.secretOwner] = entries
            return .resolved(resolved)
        }
    }

    /// Such a layer would lose its peers one after another, while each host passes its own validation.
    private func pinnedAddresses(in revision: ClusterRevision) -> [ProfileProblem] {
        guard !moving.isEmpty, let layer = revision.layers.first(where: { $0.pinsAddresses }) else { return [] }
        return moving.map { host in
            ProfileProblem(
                .invalidConfiguration, value: JSONValue(host.site.nodeAddresses),
                field: "edgehost/\(host.name) spec.site.nodeAddresses",
                "must include \(host.address ?? ""), because the layer \(layer.name) records the hosts' addresses "
                    + "(pack.pinsAddresses); add a host with the new address instead, and then remove this one")
        }
    }

    private static func nextRotation(of cluster: EdgeCluster, after revision: ClusterRevision?) -> CARotation {
        guard let reached = revision?.settings.caRotation else {
            return CARotation(generation: cluster.caRotation.generation, step: .complete)
        }
        // A cluster that is being created makes new keys anyway.
        guard cluster.currentRevision != nil || cluster.pendingRestore != nil else {
            return CARotation(generation: reached.generation, step: .complete)
        }
        return reached.advanced(toward: cluster.caRotation)
    }

    private mutating func add(_ host: EdgeHost, _ find: (String) -> Secret?) {
        var entry = ClusterSettings.Host()
        entry.name = host.name
        entry.joinedWith = host.siteStatus.applied
        entry.site = site(host.site, at: "edgehost/\(host.name) spec.site", find)
        if entry.site != entry.joinedWith { settings.hosts.append(entry) }
        if host.consumer?.overlayAddress == nil, IPAddress(host.address ?? "").map({ host.site.selects($0) }) == false {
            moving.append(host)
        }
    }

    private mutating func site(
        _ properties: SiteProperties, at path: String, _ find: (String) -> Secret?
    ) -> SiteSettings {
        guard let (site, credentials) = fingerprints.recording(properties, find: find) else {
            let message = "the Secret must exist, and have the keys username and password"
            problems.append(
                ProfileProblem(
                    .secretMissing, value: properties.secretName.map { .string($0) },
                    field: "\(path).proxy.credentialsFrom", message))
            return SiteSettings()
        }
        if let key = site.credentials { entries[key] = credentials }
        return site
    }

    private mutating func addUserData(_ userData: UserDataDocument) {
        guard userData.isRequested else { return }
        guard let document = userData.lastValid else {
            let message = userData.blocker?.message ?? ""
            return problems.append(ProfileProblem(.secretMissing, field: "spec.userDataFrom", message))
        }
        var reference = ClusterSettings.UserData()
        reference.key = fingerprints.key(for: document.encodedText)
        for (name, value) in document.objectValue ?? [:] where name != "stages" {
            reference.parts[name] = fingerprints.key(for: value.encodedText)
        }
        for (name, steps) in document["stages"]?.objectValue ?? [:] {
            reference.parts["stages.\(name)"] = fingerprints.key(for: steps.encodedText)
        }
        entries[reference.key] = document.encodedText
        settings.userData = reference
    }
}
