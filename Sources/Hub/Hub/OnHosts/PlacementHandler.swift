import APIServer
import CorbelAPI
import Effects
import HostRegistration
import HubStorage
import HubSync
import Logging
import PKI
import Registry
import ResourceClient

/// Serves the path of ``HubPlacement``, and makes the changes that ``HubMembership`` decides.
struct PlacementHandler: RequestHandler {
    let replica: HubReplica
    let client: any ResourceClient

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let host = try await self.host(of: request.user)
            guard let hasData = (try? JSONValue(parsing: request.body))?["hasData"]?.boolValue else {
                throw StatusError(.badRequest, "hasData: must be true or false")
            }
            return .document(.init(body: try await place(host, hasData: hasData).json.encoded))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    /// The certificate of a deleted host must not pass for another of the same name.
    private func host(of user: UserInfo) async throws -> String {
        guard let identity = HostIdentity(user), identity.namespace == HubPlacement.project,
            let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name),
            host.isApproved, !host.isRevoked,
            Set(identity.user(uid: host.installationUID).groups).isSubset(of: user.groups)
        else {
            throw StatusError(.forbidden, "only the hosts of the project \(HubPlacement.project) may use this path")
        }
        return host.name
    }

    private func place(_ host: String, hasData: Bool) async throws -> HubPlacement {
        let membership = HubMembership(
            own: replica.host, members: try await HubReplica.members(of: replica.etcd),
            hosts: try await client.list(EdgeHost.self, namespace: HubPlacement.project),
            clusters: try await client.list(EdgeCluster.self, namespace: HubPlacement.project))
        let missing = replica.storage.missingBlobs
        let (decided, change) = membership.decide(for: host, hasData: hasData, hasAllBlobs: missing == 0)
        var placement = decided
        if missing != 0 {
            placement.wait = "\(replica.host) has yet to copy \(missing?.description ?? "the") blobs of the other hubs"
        }
        if let change {
            if let refusal = try await attempt(change) { placement.wait = refusal } else { placement.confirm(change) }
        }
        if placement.initialCluster != nil {
            placement.storeCA = try await text(of: replica.environment.configuration.etcd?.caFile)
            placement.storeCAKey = try await text(of: replica.environment.configuration.storeCAKeyFile)
            placement.recoveryKey = try await replica.environment.directory.recoveryKey().text
        }
        return placement
    }

    /// Returns etcd's reason if it refuses, as it does while a member is down or behind.
    private func attempt(_ change: HubMembership.Change) async throws -> String? {
        do {
            try await replica.perform(change)
            replica.environment.logger.notice("changed the members of the store", metadata: ["change": "\(change)"])
            return nil
        } catch let error as StatusError {
            return "the hub's etcd cannot change its members yet: \(error.message)"
        }
    }

    private func text(of path: String?) async throws -> String? {
        guard let path else { return nil }
        return String(repairing: try await replica.environment.files.read(path, limit: 64 << 10))
    }
}
