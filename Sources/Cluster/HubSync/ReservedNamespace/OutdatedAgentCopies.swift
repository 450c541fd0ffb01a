import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Lets a host with an agent of 0.1.0, such as a spare or one that has rolled back, report and be updated.
/// That agent looks in the project's namespace, so it finds copies of its own objects there, without any key.
public struct OutdatedAgentCopies {
    public static let label = "corbel.dev/copy-for-outdated-agent"
    /// The kinds of the copies.
    public static let kinds = [
        ClusterRevision.groupKind, Secret.groupKind, Role.groupKind, RoleBinding.groupKind, HostMachine.groupKind,
    ]
    /// The annotation of a HostMachine's copy with the status that was last forwarded.
    private static let forwarded = "corbel.dev/forwarded-status"

    /// The writes of one pass. After a failure, the rest has to be left to the next pass.
    public private(set) var mutations: [Mutation] = []

    /// Returns the hosts that need copies.
    public static func hosts(of cluster: EdgeCluster) -> Set<String> {
        // Without its hub, a migrated site may create a machine from a template of 0.1.0.
        let unknown = cluster.exposedCAGeneration == nil ? [] : cluster.members.filter { cluster.hostKeys[$0] == nil }
        return Set((cluster.outdatedAgents ?? []) + unknown).intersection(cluster.members).subtracting(
            cluster.revokedHosts)
    }

    /// - Parameters:
    ///   - originals: The objects in the reserved namespace, like `cluster`.
    ///   - copies: The objects with ``label`` in the project's namespace.
    public init(of cluster: EdgeCluster, originals: Snapshot, copies: [Unstructured]) {
        let hosts = Self.hosts(of: cluster)
        let needed = Set(originals.list(HostMachine.self).filter { hosts.contains($0.hostName) }.flatMap(Self.keys))
        var unused = copies
        for original in Self.kinds.flatMap({ originals.list($0) }) where needed.contains(original.key) {
            var wanted = LinkMirror.copy(original)
            wanted.namespace = cluster.hubNamespace
            wanted.labels[Self.label] = "true"
            if wanted.hasKind(Secret.groupKind) {
                for entry in ReservedNamespace.credentialEntries { wanted.json["data", entry] = nil }
            }
            if let index = unused.firstIndex(where: { $0.key == wanted.key }) {
                update(unused.remove(at: index), to: wanted, of: original)
            } else {
                mutations.append(.create(wanted))
            }
        }
        // The end of a host's access must not wait for another write.
        mutations = unused.map { .remove($0.key) } + mutations
    }

    private static func keys(for machine: HostMachine) -> [ObjectKey] {
        let namespace = machine.namespace
        let role = "corbel:host:\(machine.name)"
        let states: [HostState?] = [machine.desired, machine.task?.target, machine.running]
        return states.compactMap { $0.map { ClusterRevision.key(namespace: namespace, name: $0.revision) } } + [
            machine.key, Secret.key(namespace: namespace, name: ObjectName.bootstrapSecret(machine.name)),
            Role.key(namespace: namespace, name: role), RoleBinding.key(namespace: namespace, name: role),
        ]
    }

    private mutating func update(_ present: Unstructured, to wanted: Unstructured, of original: Unstructured) {
        var updated = present
        for field in ["spec", "data"] { updated.json[field] = wanted.json[field] }
        if present.hasKind(HostMachine.groupKind), let status = present.json["status"],
            status.encodedText != present.annotation(Self.forwarded)
        {
            mutations.append(
                .updateStatus(Unstructured(Self.report(of: HostMachine(present), in: HostMachine(original)))))
            updated.annotations[Self.forwarded] = status.encodedText
        }
        if updated != present { mutations.append(.update(updated)) }
    }

    /// Only the agent writes the status of a copy, so the fields that controllers write stay.
    private static func report(of copy: HostMachine, in original: HostMachine) -> HostMachine {
        var merged = original
        let last = try? JSONValue(parsing: copy.annotation(forwarded) ?? "{}")
        for (key, _) in last?.objectValue ?? [:] { merged.json["status", key] = nil }
        for (key, value) in copy.json["status"]?.objectValue ?? [:] { merged.json["status", key] = value }
        merged.isRebooting = copy.isRebooting
        let isCurrent = copy.spec == original.spec && copy.observedGeneration == copy.generation
        merged.observedGeneration = isCurrent ? original.generation : original.observedGeneration
        return merged
    }
}
