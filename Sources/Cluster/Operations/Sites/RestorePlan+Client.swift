public import CorbelAPI
import HubSync
import Planning
import Reports
public import ResourceClient

extension RestorePlan {
    /// Plans a restore from the objects at the hub.
    ///
    /// - Throws: `UserFacingError` if the restore could not start.
    public static func read(
        _ options: RestoreOptions, for cluster: EdgeCluster, with client: any ResourceClient, now: Timestamp
    ) async throws -> RestorePlan {
        let namespace = cluster.namespace
        let hosts = try await client.hosts(of: cluster, and: options.lostHosts + options.replacements.values)
        let plan = try RestorePlan(
            options, for: cluster, hosts: hosts,
            snapshots: try await client.list(EtcdSnapshot.self, namespace: namespace, ofCluster: cluster.name),
            restores: try await client.list(ClusterRestore.self, namespace: namespace, ofCluster: cluster.name),
            now: now)
        var revision: ClusterRevision?
        if let name = plan.snapshot.clusterRevision {
            revision = try await client.find(ClusterRevision.self, namespace: namespace, name: name)
        }
        var changed = cluster
        changed.pools = plan.pools
        let problems = RestoreValidation.problems(
            of: plan.restore, cluster: changed, snapshot: plan.snapshot, revision: revision)
        guard problems.isEmpty else {
            throw UserFacingError("\(cluster.name) cannot be restored", problems: problems.map(\.description), hint: "")
        }
        return plan
    }

    /// Returns the private key in a file from `age-keygen`; `nil` if the text has none.
    public static func identity(in text: String) -> String? {
        text.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("AGE-SECRET-KEY-1") }.map(String.init)
    }

    /// Changes the pools, and creates or continues the restore. If it is interrupted, planning and starting again with
    /// the same options continues it.
    ///
    /// - Parameter identity: The private key, if the user has one. The hub keeps it until the cluster is at its site.
    /// - Throws: `UserFacingError` if the key is needed and missing, and the errors of the API.
    public func start(identity: String?, with client: any ResourceClient) async throws -> ClusterRestore {
        guard identity != nil || !needsKey || continued != nil else {
            throw UserFacingError(
                "the hub does not have the key of \(snapshot.name), which is encrypted to \(snapshot.recipient ?? "")",
                hint: "pass the file with its private key: --key FILE")
        }
        if !replacements.isEmpty {
            _ = try await client.amendSpec(of: cluster.key, by: "corbel-restore") { current in
                guard current.pools == cluster.pools else {
                    throw UserFacingError("the pools of \(cluster.name) have changed", hint: "plan the restore again")
                }
                return EdgeCluster.mergePatch { $0.pools = pools }
            }
        }
        let started = try await record(hasKey: identity != nil, with: client)
        if let identity, let name = started.keySecret, !started.isUnderWay {
            var secret = Secret(namespace: started.namespace, name: name)
            secret.ownerReferences = [OwnerReference(to: started, isController: true)]
            secret.encodedData = [SnapshotKeyEntry.identity: Base64.encode(Array(identity.utf8))]
            if try await !client.exists(secret.key) { _ = try await client.create(secret, by: "corbel-restore") }
        }
        return started
    }

    private func record(hasKey: Bool, with client: any ResourceClient) async throws -> ClusterRestore {
        guard let continued else {
            var new = restore
            if hasKey { new.keySecret = "\(new.name).key" }
            return try await client.create(new, by: "corbel-restore")
        }
        guard Set(continued.lostHosts) != Set(lostHosts) else { return continued }
        let patch = ClusterRestore.mergePatch { $0.lostHosts = lostHosts }
        return ClusterRestore(try await client.amend(continued.key) { _ in patch })
    }
}
