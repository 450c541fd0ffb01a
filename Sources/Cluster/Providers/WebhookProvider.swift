import CorbelAPI

/// Leaves the machines to a server of the user's, such as the lab. `docs/reference/providers.md` has the protocol.
struct WebhookProvider: MachineProvider {
    private static let reasons: [String: ProviderError.Reason] = [
        "QuotaExceeded": .quotaExceeded, "NetworkNotFound": .networkNotFound, "ImageNotFound": .imageNotFound,
    ]

    let endpoint: String
    let token: String
    let client: ProviderClient

    func check(_ template: InstanceTemplate) async throws { try await call("check", ["template": template.json]) }

    func create(_ request: InstanceRequest) async throws {
        var body = JSONValue(["name": request.name, "owner": request.owner, "userData": request.userData])
        body["template"] = request.template.json
        try await call("create", body)
    }

    func find(owner: String) async throws -> [Instance] {
        let malformed = ProviderError(.unavailable, "\(endpoint)/find must return `instances` with `name` and `power`")
        let response = try await call("find", ["owner": .string(owner)])
        guard let items = response["instances"]?.arrayValue else { throw malformed }
        let listed = try items.map { item -> Instance in
            guard let name = item["name"]?.stringValue,
                let power = Instance.PowerState(rawValue: item["power"]?.stringValue ?? "")
            else { throw malformed }
            return Instance(id: name, name: name, power: power)
        }
        // What no Machine names is deleted, so a server that ignored `owner` would lose all its other machines.
        return listed.filter { $0.name.hasPrefix(owner + "-") }
    }

    func delete(_ instance: Instance) async throws { try await call("delete", ["name": .string(instance.name)]) }

    @discardableResult
    private func call(_ action: String, _ request: JSONValue) async throws -> JSONValue {
        let url = "\(endpoint)/\(action)"
        let (status, body) = try await client.send("POST", url, token: token, body: request)
        if status == 200 { return body }
        let reason = Self.reasons[body["reason"]?.stringValue ?? ""] ?? ProviderError.Reason(status: status)
        throw ProviderError(reason, failed: url, body["message"]?.stringValue ?? "status \(status)")
    }
}
