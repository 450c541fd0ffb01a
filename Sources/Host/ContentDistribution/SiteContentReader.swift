import ClusterControllers
import Components
import CorbelAPI
import HostStateMachine
import HubConnection
import HubSync
import ResourceClient
public import SiteServices

/// Reads the ``SiteContent`` of a control-plane host's cluster: at the hub before the pivot, and at the site after it.
public actor SiteContentReader {
    private let link: MachineLink
    private let access: SiteAccess
    /// The result of the last read. It stays valid while the API servers are down.
    private var last: SiteContent?

    public init(link: MachineLink, access: SiteAccess) {
        self.link = link
        self.access = access
    }

    /// Returns what this host has to keep; `nil` if it is in a cluster whose owner has not responded yet.
    public func plan() async throws -> ContentPlan? {
        guard let machine = await link.machine else {
            guard await access.directory.servers().isEmpty else { return nil }
            // An interrupted download of a standalone task has to survive.
            let wanted = access.hub.session.value.instructions?.task?.target?.osDigest
            let isRunning = await link.report?.running?.osDigest == wanted
            return ContentPlan(ownSystem: isRunning ? nil : wanted.flatMap { ContentItem(hostImage: $0) })
        }
        let target = machine.task?.target?.on(.local)
        let own = target?.osDigest == machine.running?.osDigest ? nil : ContentItem(hostImage: target?.osDigest ?? "")
        let digests = [machine.running, target].flatMap { [$0?.kubernetesDigest, $0?.agentDigest] }
        let programs = digests.compactMap(\.self).compactMap { ContentItem(hostImage: $0) }
        guard machine.role == .controlPlane, try await access.isControlPlaneHost() else {
            last = nil
            return ContentPlan(ownSystem: own, ownPrograms: programs)
        }
        var site = try await read()
        // The copy of a system can wait until this host's datastore member has started and caught up.
        if !machine.hasBootstrapped { for index in site.needed.indices { site.needed[index].systems = [] } }
        return ContentPlan(needed: site.needed, previous: site.previous, ownSystem: own, ownPrograms: programs)
    }

    /// Whether a host may read an item. A refusal is checked again, since the host or its task may be seconds old.
    func allows(_ host: String, toRead item: ContentItem, isCached: Bool) async throws -> Bool {
        if last?.allows(host, toRead: item, isCached: isCached) == true { return true }
        return try await read().allows(host, toRead: item, isCached: isCached)
    }

    private func read() async throws -> SiteContent {
        guard let owner = await link.owner(), let machine = await link.machine else { throw Self.unknownCluster }
        // A host may not list updates with its own certificate, and there are none before the pivot.
        let site = owner.name == OwnerClients.hub ? nil : try await access.administrator()
        let client = site ?? owner.client
        let updates = try await site?.list(ClusterUpdate.self, namespace: owner.namespace) ?? []
        let cluster = try await client.find(EdgeCluster.self, namespace: owner.namespace, name: machine.clusterName)
        guard let cluster else { throw Self.unknownCluster }
        var names = SiteContent.revisions(of: cluster, updates: updates)
        // A new cluster starts with the revision of its first host, even if there is a later one by now.
        if cluster.currentRevision == nil, let own = machine.desired?.revision, !names.needed.contains(own) {
            names.needed.insert(own, at: 0)
        }
        let content = SiteContent(
            needed: try await revisions(names.needed, in: owner.namespace, from: client),
            previous: try await revisions(names.previous, in: owner.namespace, from: client),
            roles: SiteContent.roles(in: cluster))
        last = content
        return content
    }

    /// Returns the revisions that exist. Each is read once, since it never changes.
    private func revisions(
        _ names: [String], in namespace: String, from client: any ResourceClient
    ) async throws -> [SiteContent.Revision] {
        let known = last.map { $0.needed + $0.previous } ?? []
        var revisions: [SiteContent.Revision] = []
        for name in names {
            if let revision = known.first(where: { $0.name == name }) {
                revisions.append(revision)
            } else if let revision = try await client.find(ClusterRevision.self, namespace: namespace, name: name) {
                revisions.append(SiteContent.Revision(revision))
            }
        }
        return revisions
    }

    private static let unknownCluster = StatusError(.serviceUnavailable, "this host has not read its cluster yet")
}
