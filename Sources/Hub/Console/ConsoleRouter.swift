import APIServer
import CorbelAPI
import Reports
import ResourceClient
import Revisions

/// Routes a request to its page or action, and reads and writes the API with the permissions of one user.
struct ConsoleRouter {
    private static let fieldManager = "corbel-console"

    let client: any ResourceClient
    let user: String
    let now: Timestamp

    // MARK: Pages

    /// - Parameter path: The path components after `/console`.
    /// - Throws: `notFound` if there is no such page, or if its object does not exist.
    func page(_ path: [String], _ query: PageQuery) async throws -> any Page {
        switch (path.first, path.count) {
        case (nil, _): return try await fleet(query)
        case ("hosts", 1): return try await hosts(query)
        case ("clusters", 3): return try await cluster(namespace: path[1], name: path[2])
        case ("updates", 3): return try await update(namespace: path[1], name: path[2])
        case ("hosts", 3):
            return HostPage(host: try await read(EdgeHost.self, namespace: path[1], name: path[2]), now: now)
        case ("hosts", 4):
            guard let code = PairingCode(path[3]) else { throw Self.noSuchPage }
            let host = try await client.find(EdgeHost.self, namespace: path[1], name: path[2])
            return PairingPage(key: EdgeHost.key(namespace: path[1], name: path[2]), code: code, host: host)
        default: throw Self.noSuchPage
        }
    }

    private func fleet(_ query: PageQuery) async throws -> any Page {
        do {
            let clusters = try await client.list(EdgeCluster.self, namespace: query.project)
            let hosts = try await unlessForbidden(else: []) {
                try await client.list(EdgeHost.self, namespace: query.project)
            }
            var desiredUpdates: [ObjectKey: ClusterUpdate] = [:]
            for key in clusters.compactMap(\.desiredUpdateKey) { desiredUpdates[key] = try await find(key) }
            return FleetPage(clusters, hosts: hosts, desiredUpdates: desiredUpdates, query: query, now: now)
        } catch let error as StatusError where error.reason == .forbidden && query.project == nil {
            return ProjectPage(section: .clusters)
        }
    }

    private func hosts(_ query: PageQuery) async throws -> any Page {
        do {
            return HostsPage(try await client.list(EdgeHost.self, namespace: query.project), query: query, now: now)
        } catch let error as StatusError where error.reason == .forbidden && query.project == nil {
            return ProjectPage(section: .hosts)
        }
    }

    private func cluster(namespace: String, name: String) async throws -> any Page {
        let cluster = try await read(EdgeCluster.self, namespace: namespace, name: name)
        let hosts = try await hosts(of: cluster)
        let updates = try await updates(of: name, in: namespace, else: [])
        var revision: ClusterRevision?
        if let current = cluster.currentRevision ?? cluster.latestRevision {
            revision = try await find(ClusterRevision.key(namespace: namespace, name: current))
        }
        return ClusterPage(cluster: cluster, hosts: hosts, updates: updates, revision: revision, now: now)
    }

    private func update(namespace: String, name: String) async throws -> any Page {
        let update = try await read(ClusterUpdate.self, namespace: namespace, name: name)
        let cluster: EdgeCluster? = try await find(EdgeCluster.key(namespace: namespace, name: update.clusterName))
        // A site's clock may be ahead of the hub's, and reported times must not appear to be in the future.
        let now = max(now, update.latestReportTime ?? now)
        guard let cluster else { return UpdatePage(update: update, site: .notPivoted, now: now) }
        let hosts = try await hosts(of: cluster)
        return UpdatePage(
            update: update, preflight: try await preflight(of: update, cluster, hosts),
            site: SiteConnectivity(cluster, hosts: hosts), now: now)
    }

    /// Returns what would delay an update that awaits approval; `nil` for other updates, and if the user may not
    /// see the cluster's hosts.
    private func preflight(
        of update: ClusterUpdate, _ cluster: EdgeCluster, _ hosts: [EdgeHost]
    ) async throws -> Preflight? {
        guard update.awaitsApproval, !hosts.isEmpty else { return nil }
        let updates = try await updates(of: update.clusterName, in: update.namespace, else: [update])
        var revisions: [ClusterRevision] = []
        for name in Set(updates.flatMap { [$0.fromRevision, $0.toRevision] }).sorted() {
            revisions += [try await find(ClusterRevision.key(namespace: update.namespace, name: name))].compactMap(
                \.self)
        }
        return Preflight(
            of: update, cluster: cluster, hosts: hosts, updates: updates, revisions: revisions, now: now)
    }

    /// Returns the updates of a cluster, or `fallback` if the user may not list them.
    private func updates(
        of cluster: String, in namespace: String, else fallback: [ClusterUpdate]
    ) async throws -> [ClusterUpdate] {
        let options = ListOptions(namespace: namespace, ofCluster: cluster)
        return try await unlessForbidden(else: fallback) {
            try await client.list(ClusterUpdate.groupKind, options).items.map { ClusterUpdate($0) }
        }
    }

    /// Returns a cluster's members and the hosts that its pools name. Reads them one by one: a project may have
    /// thousands, and a page is requested every few seconds.
    private func hosts(of cluster: EdgeCluster) async throws -> [EdgeHost] {
        // Released hosts stay claimed until they are reset.
        let members = cluster.members + cluster.pendingReset
        var hosts: [EdgeHost] = []
        for name in Set(members + cluster.pools.flatMap { $0.hosts + $0.spares }).sorted() {
            let host: EdgeHost? = try await find(EdgeHost.key(namespace: cluster.namespace, name: name))
            if let host { hosts.append(host) }
        }
        return hosts
    }

    /// Returns an object that a page shows in addition to its subject; `nil` if it does not exist, or if the user may
    /// not read it.
    private func find<Kind: TypedResource>(_ key: ObjectKey) async throws -> Kind? {
        try await unlessForbidden(else: nil) {
            try await client.find(Kind.self, namespace: key.namespace, name: key.name)
        }
    }

    private func unlessForbidden<Value>(else fallback: Value, _ read: () async throws -> Value) async throws -> Value {
        do {
            return try await read()
        } catch let error as StatusError where error.reason == .forbidden {
            return fallback
        }
    }

    private func read<Kind: TypedResource>(_: Kind.Type, namespace: String, name: String) async throws -> Kind {
        Kind(json: try await client.get(Kind.key(namespace: namespace, name: name)).json)
    }

    // MARK: Actions

    /// Runs the action of a button.
    ///
    /// - Parameter path: The path of the page, followed by the action.
    /// - Throws: ``UserFacingError`` if the action is no longer possible, or the form does not match the object.
    func perform(_ path: [String], _ form: FormFields) async throws {
        switch (path.first, path.count) {
        case ("updates", 4):
            let key = ClusterUpdate.key(namespace: path[1], name: path[2])
            try await amend(key) { try patch(of: ClusterUpdate(json: $0.json), path[3], form) }
        case ("hosts", 4) where path[3] == "approve":
            let approval = try HostApproval(code: form["key"] ?? "")
            try await amend(EdgeHost.key(namespace: path[1], name: path[2])) {
                try approval.patch(EdgeHost(json: $0.json))
            }
        case ("hosts", 5) where path[4] == "approve":
            let (approval, key) = (try HostApproval(code: path[3]), EdgeHost.key(namespace: path[1], name: path[2]))
            if try await !client.exists(key) {
                _ = try await client.create(approval.newHost(key), by: Self.fieldManager)
            }
            try await amend(key) { try approval.patch(EdgeHost(json: $0.json)) }
        default: throw Self.noSuchPage
        }
    }

    private static let noSuchPage = StatusError(.notFound, "the console has no such page")

    private func patch(of update: ClusterUpdate, _ action: String, _ form: FormFields) throws -> JSONValue? {
        if let action = RolloutAction(rawValue: action) {
            guard !update.isFinal else {
                throw UserFacingError("the update is \(update.phase.rawValue) and can no longer be changed")
            }
            return action.patch(update)
        }
        guard action == "approve" else { throw Self.noSuchPage }
        guard form["revision"] == update.toRevision, form["plan"] == ApprovalForm.fingerprint(of: update) else {
            throw UserFacingError("the change is no longer the one that was shown")
        }
        guard update.missingDowntime == nil || form["downtime"] == "yes" else {
            throw UserFacingError("the change causes downtime, which must be approved too")
        }
        let approval = Approval(
            by: user, time: now, allowsDowntime: form["downtime"] == "yes",
            ignoresWindows: form["outsideWindows"] == "yes")
        return try approval.patch(update)
    }

    private func amend(_ key: ObjectKey, _ change: (Unstructured) throws -> JSONValue?) async throws {
        // If there is nothing to change, an empty patch still requires permission.
        _ = try await client.amend(key, by: Self.fieldManager) { try change($0) ?? [:] }
    }
}
