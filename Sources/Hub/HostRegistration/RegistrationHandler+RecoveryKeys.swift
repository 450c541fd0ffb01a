import APIServer
public import CorbelAPI
import ResourceClient

extension RegistrationHandler {
    /// Stores a host's recovery key. Its Secret has no owner, since a disk may outlive its EdgeHost.
    func receiveRecoveryKey(_ body: JSONValue, _ user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await authorizedHost(of: user)
        guard let key = body["key"]?.stringValue, key.utf8.count == 71,
            key.wholeMatch(of: /([a-z]{8}-){7}[a-z]{8}/) != nil
        else { throw StatusError(.badRequest, "key: must be eight groups of eight letters, with dashes between them") }
        let name = ObjectName.recoveryKey(ofHost: host.name)
        let present = try await client.find(Secret.self, namespace: host.namespace, name: name)
        var secret = present ?? Secret(namespace: host.namespace, name: name)
        if secret.recoveryKeys.first != key {
            // Earlier keys may be those of a machine that had this name, and whose disk still matters.
            secret.recoveryKeys = [key] + secret.recoveryKeys.filter { $0 != key }.prefix(19)
            try budget.spend(on: secret.json, by: user.name)
            _ =
                try await present == nil
                ? client.create(secret, by: "registration") : client.update(secret, by: "registration")
        }
        return .document(.init(body: JSONValue.object([:]).encoded))
    }
}

extension Secret {
    /// The keys in the Secret `ObjectName.recoveryKey(ofHost:)`, the newest first.
    public fileprivate(set) var recoveryKeys: [String] {
        get {
            String(repairing: self.encodedData["keys"].flatMap(Base64.decode) ?? []).split(separator: "\n").map(
                String.init)
        }
        set { self.encodedData["keys"] = Base64.encode(Array(newValue.joined(separator: "\n").utf8)) }
    }
}
