public import APIServer
import CorbelAPI
public import Effects
public import ResourceClient

/// The end of ``SiteDryRuns`` that a site's leader calls, in a loop.
///
///     POST /dry-runs/v1alpha1/exchange   {"id"?, "verdicts"?, "workloads"?} -> {"id"?, "objects"?, "workloads"?}
///
/// The request has what the previous response asked for. The response comes when the hub needs more, or is empty
/// after ``holdTime``. Only a host that may write its cluster's status may call it.
public struct SiteDryRunHandler: RequestHandler {
    private static let holdTime = Duration.seconds(240)

    private let dryRuns: SiteDryRuns
    private let client: any ResourceClient
    private let authorizer: any Authorizer
    private let time: any TimeSource

    /// - Parameter client: A client that acts as the server itself.
    public init(_ dryRuns: SiteDryRuns, client: any ResourceClient, authorizer: any Authorizer, time: any TimeSource) {
        self.dryRuns = dryRuns
        self.client = client
        self.authorizer = authorizer
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let cluster = try await cluster(of: request.user)
            guard request.method == "POST", let message = try? JSONValue(parsing: request.body) else {
                throw StatusError(.badRequest, "the request must be a POST with a JSON body")
            }
            return stream(after: message, from: cluster, by: request.user)
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func stream(after message: JSONValue, from cluster: ObjectKey, by user: UserInfo) -> APIResponse {
        .stream(contentType: "application/json") { writer in
            let disconnection = Signal()
            writer.whenDisconnected { disconnection.send() }
            let objects = try await time.result(within: Self.holdTime) {
                try await firstResult(of: [
                    { await dryRuns.exchange(message, with: cluster) },
                    {
                        await disconnection.wait()
                        return nil
                    },
                ])
            }
            // The host may have been revoked while it waited.
            guard !disconnection.isSent, (try? await self.cluster(of: user)) == cluster else { return }
            try await writer.write([objects ?? JSONValue.object([:]).encoded])
        }
    }

    /// Returns the cluster whose status a host may write. Throws `forbidden` for all others.
    private func cluster(of user: UserInfo) async throws -> ObjectKey {
        guard let identity = HostIdentity(user),
            let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name),
            let name = host.consumerCluster
        else { throw StatusError(.forbidden, "only the control-plane hosts of a cluster perform dry runs") }
        let attributes = RequestAttributes(
            user: user, verb: "update", resource: EdgeCluster.definition.groupResource, subresource: "status",
            namespace: identity.namespace, name: name)
        guard await authorizer.allows(attributes) else { throw attributes.forbiddenError }
        return EdgeCluster.key(namespace: identity.namespace, name: name)
    }
}
