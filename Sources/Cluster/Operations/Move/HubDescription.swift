public import CorbelAPI

/// What a hub tells a user who may move the clusters of a project.
public struct HubDescription: Sendable {
    let hub: HubAssignment
    let version: String
    let ownHost: String?
    let fingerprintKey: [UInt8]

    /// - Parameters:
    ///   - hub: Its URL is empty if the hub knows no name under which other machines reach it.
    ///   - ownHost: The host on which a local hub runs.
    ///   - fingerprintKey: The project's key for the fingerprints of secret values.
    public init(hub: HubAssignment, version: String, ownHost: String?, fingerprintKey: [UInt8]) {
        self.hub = hub
        self.version = version
        self.ownHost = ownHost
        self.fingerprintKey = fingerprintKey
    }

    init(json: JSONValue) {
        self.init(
            hub: HubAssignment(json: json["hub"] ?? [:]), version: json["version"]?.stringValue ?? "",
            ownHost: json["ownHost"]?.stringValue,
            fingerprintKey: Base64.decode(json["fingerprintKey"]?.stringValue ?? "") ?? [])
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "hub": hub.json, "version": .string(version), "fingerprintKey": .string(Base64.encode(fingerprintKey)),
        ]
        json["ownHost"] = ownHost.map { .string($0) }
        return json
    }

    /// Whether the hub runs on one of these hosts. Another site may have a host of the same name, but not its address.
    func runs(on hosts: [EdgeHost]) -> Bool {
        hosts.contains { $0.name == ownHost && $0.address == ServerURL(root: hub.url)?.host }
    }
}
