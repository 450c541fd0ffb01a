import APIServer
import CorbelAPI
import Effects
import HubSync
import ResourceClient

/// The site properties of hosts. A host gets the proxy's credentials with its own properties, and may read neither
/// their Secret nor another host's.
extension RegistrationHandler {
    /// Returns the content of the host's task for site properties, if it has one.
    func siteAssignment(for user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await authorizedHost(of: user)
        var cluster: EdgeCluster?
        if let name = host.consumerCluster {
            cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)
        }
        let desired = DesiredSite(of: host, in: cluster)
        let secrets = try await client.find(Secret.self, namespace: host.namespace, names: desired.secretNames)
        var response: JSONValue = [:]
        response["assignment"] = desired.assignment(among: secrets)?.json
        return .document(.init(body: response.encoded))
    }
}
