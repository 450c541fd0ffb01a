public import CorbelAPI

/// Aliases for the names of a cluster, its hosts and its revisions. Aliases of hosts sort in the order of their names,
/// with the datastore's leader last as in a rollout, so that clusters with different leaders can have the same shape.
public struct NameAliases: Sendable {
    private static let prefix = "alias-"
    private static let clusterAlias = prefix + "cluster"
    private static let namespace = "alias"

    private var clusterName: String
    /// Aliases by name.
    private var hosts: [String: String] = [:]
    private var revisions: [String: String] = [:]

    init(for change: ProposedChange) {
        clusterName = change.cluster.name
        let named = change.cluster.pools.flatMap { $0.hosts + $0.spares } + change.plan.hosts.map { $0.name }
        let leader = change.cluster.datastoreLeader
        let sorted = Set(named).sorted { ($0 == leader ? 1 : 0, $0) < ($1 == leader ? 1 : 0, $1) }
        for (number, host) in sorted.enumerated() { hosts[host] = Self.alias("host", number) }
        for (number, revision) in ([change.from] + change.origins + [change.to]).enumerated() {
            revisions[revision.name] = Self.alias("revision", number)
        }
    }

    /// Pads the number to six digits, so that no alias is a prefix of another.
    private static func alias(_ kind: String, _ number: Int) -> String {
        let digits = String(number)
        return "\(prefix)\(kind)-" + String(repeating: "0", count: max(0, 6 - digits.count)) + digits
    }

    // MARK: Names to aliases

    func alias(forHost name: String) -> String? { hosts[name] }

    /// Returns the parts of a cluster that are rehearsed: its pools, its update limits, its datastore leader, and
    /// whether it has a control-plane endpoint.
    func aliased(_ cluster: EdgeCluster) -> EdgeCluster {
        var copy = EdgeCluster(namespace: Self.namespace, name: Self.clusterAlias)
        copy.pools = cluster.pools.map { pool in
            var pool = pool
            if pool.has(\.hosts) { pool.hosts = pool.hosts.compactMap { hosts[$0] }.sorted() }
            pool.spares = pool.spares.compactMap { hosts[$0] }
            pool.witness = pool.witness.flatMap { hosts[$0] }
            return pool
        }
        if let limits = cluster.updateLimits { copy.updatePolicy = UpdatePolicy(json: limits) }
        if cluster.network?.controlPlaneEndpoint?.host != nil {
            let endpoint = APIEndpoint { $0.host = Self.prefix + "address" }
            copy.network = NetworkSpec { $0.controlPlaneEndpoint = endpoint }
        }
        copy.datastoreLeader = cluster.datastoreLeader.flatMap { hosts[$0] }
        return copy
    }

    func aliased(_ revision: ClusterRevision, number: Int) -> ClusterRevision {
        var renamed = revision
        renamed.clusterName = Self.clusterAlias
        renamed.settings.hosts = revision.settings.hosts.compactMap { entry in
            var aliased = entry
            aliased.name = hosts[entry.name] ?? ""
            return aliased.name.isEmpty ? nil : aliased
        }
        var copy = ClusterRevision(
            resolved: ResolvedRevision(spec: renamed.content), namespace: Self.namespace, epoch: 1,
            sequence: number + 1)
        copy.name = revisions[revision.name] ?? copy.name
        return copy
    }

    func aliased(_ plan: UpdatePlan) -> PlanRecord {
        var record = PlanRecord()
        record.clusterName = Self.clusterAlias
        record.fromRevision = plan.fromRevision.flatMap { revisions[$0] }
        record.irreversible = plan.irreversible
        record.downtime = plan.downtime
        record.hosts = plan.hosts.map { host in
            PlanRecord.Host(
                name: hosts[host.name] ?? "", pool: host.pool, role: host.role, impact: host.impact,
                fromRevision: host.fromRevision.flatMap { revisions[$0] })
        }
        return record
    }

    // MARK: Aliases to names

    /// Returns durations with host names in place of their aliases.
    public func resolving(_ durations: StepDurations) -> StepDurations { durations.renamed { resolving($0) } }

    /// Returns a text with names in place of their aliases.
    public func resolving(_ text: String) -> String {
        guard text.contains(Self.prefix) else { return text }
        var resolved = text.replacing(Self.clusterAlias, with: clusterName)
        for (name, alias) in hosts { resolved = resolved.replacing(alias, with: name) }
        for (name, alias) in revisions { resolved = resolved.replacing(alias, with: name) }
        return resolved
    }

    /// Returns a document with names in place of their aliases.
    public func resolving(_ json: JSONValue) -> JSONValue {
        if let text = json.stringValue { return .string(resolving(text)) }
        if let elements = json.arrayValue { return .array(elements.map(resolving)) }
        if let members = json.objectValue {
            return .object(JSONObject(members.map { ($0.key, resolving($0.value)) }) { $1 })
        }
        return json
    }
}
