import APIServer
import CorbelAPI
import Effects
import ResourceClient

/// The site properties of hosts. A host gets the proxy's credentials with its own properties, and may read neither
/// their Secret nor another host's.
extension RegistrationHandler {
    /// Records what a host reports about its last assignment, and returns the current one.
    func exchangeSiteProperties(_ body: JSONValue, _ user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await authorizedHost(of: user)
        var cluster: EdgeCluster?
        if let name = host.consumerCluster {
            cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)
        }
        var desired = DesiredSite(of: host, in: cluster)
        if let name = desired.secretName {
            desired.secret = try await client.find(Secret.self, namespace: host.namespace, name: name)
        }
        var updated = host
        if let address = body["address"]?.stringValue, IPAddress(address) != nil { updated.address = address }
        if let condition = desired.condition(after: SiteOutcome(json: body["outcome"] ?? [:])) {
            updated.set(condition, now: time.now)
        }
        if updated != host {
            try budget.spend(on: updated)
            _ = try await client.updateStatus(updated, by: "registration")
        }
        var response: JSONValue = [:]
        response["assignment"] = desired.assignment?.json
        return .document(.init(body: response.encoded))
    }
}
