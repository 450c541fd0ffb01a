/// A bare-metal machine that has registered, or that an operator has announced: its identity, its inventory and its
/// health.
///
/// An EdgeHost exists only at the hub. Its name is the host's identity: the common name of the host's certificate
/// is `corbel:host:<namespace>:<name>`.
public struct EdgeHost: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EdgeHost", plural: "edgehosts", shortNames: ["eh"],
        categories: ["corbel"],
        schema: .object(
            "A machine that has registered or has been announced.", ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("State", .hostState, "The state of the host: Unapproved, Ready, InUse, Maintenance or Revoked."),
            .init("Reachable", .condition("Reachable"), "Whether the host has been heard from recently."),
            .init("Cluster", .field(["spec", "consumerRef", "name"]), "The cluster that has claimed the host."),
            .init("OS", .field(["status", "os", "version"]), "The booted version of the operating system."),
            .init("Slot", .field(["status", "os", "slot"]), "The booted slot."),
            .init("Address", .field(["status", "address"]), "The host's address."),
            .age,
            .init("Agent", .field(["status", "agentVersion"]), "The version of the agent.", wide: true),
        ])

    /// The prefix of the user names under which hosts authenticate with their certificates.
    public static let userPrefix = "corbel:host:"

    /// Returns the user name under which a host authenticates.
    public static func userName(namespace: String, name: String) -> String { "\(userPrefix)\(namespace):\(name)" }

    /// Returns the key of the host that authenticates under a user name; `nil` if that is not the name of a host.
    public static func key(userName: String) -> ObjectKey? {
        guard userName.hasPrefix(userPrefix) else { return nil }
        let parts = userName.dropFirst(userPrefix.count).split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else { return nil }
        return Self.key(namespace: String(parts[0]), name: String(parts[1]))
    }

    /// Whether the host may have a certificate. Approval comes with a registration token or is given manually.
    public var isApproved: Bool {
        get { json["spec", "approved"]?.boolValue ?? false }
        set { json["spec", "approved"] = .bool(newValue) }
    }

    /// Whether the host's certificates are refused: it was stolen, or is permanently gone.
    public var isRevoked: Bool { json["spec", "revoked"]?.boolValue ?? false }

    /// Whether users are working on the host, so that it must be left alone.
    public var isInMaintenance: Bool {
        get { json["spec", "maintenance"]?.boolValue ?? false }
        set { json["spec", "maintenance"] = .bool(newValue) }
    }

    /// The EdgeCluster (in the same namespace) that has claimed the host.
    public var consumerCluster: String? {
        get { json["spec", "consumerRef", "name"]?.stringValue }
        set {
            json["spec", "consumerRef"] = newValue.map {
                ["apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeCluster", "name": .string($0)]
            }
        }
    }

    public var address: String? { json["status", "address"]?.stringValue }

    /// The name of the token that the host registered with.
    public var registrationToken: String? { json["status", "registrationToken"]?.stringValue }

    /// When the host's certificate expires; `nil` if the host has never had one.
    public var certificateExpiry: Timestamp? {
        json["status", "certificateExpires"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// The state of a host.
    public enum State: String, Sendable, Hashable {
        case unapproved = "Unapproved"
        case ready = "Ready"
        case inUse = "InUse"
        case maintenance = "Maintenance"
        case revoked = "Revoked"
    }

    /// The host's state according to its spec. If several apply, the most restrictive one counts.
    public var state: State {
        if isRevoked { return .revoked }
        if !isApproved { return .unapproved }
        if isInMaintenance { return .maintenance }
        return consumerCluster == nil ? .ready : .inUse
    }

    private static let specSchema = Schema.object(
        "The desired state of the host.",
        [
            "approved": .boolean("Whether the host is approved to join clusters.").defaulting(to: false),
            "signingRequestDigest": .string("The SHA-256 digest of the approved public key, in hexadecimal.")
                .matching("^[0-9a-f]{64}$", "64 hexadecimal digits"),
            "consumerRef": .anyObject("The EdgeCluster that has claimed the host."),
            "maintenance": .boolean(
                "Whether the host is in maintenance and must be left alone: it joins no cluster, no update reaches it, "
                    + "and no spare replaces it."
            )
            .defaulting(to: false),
            "revoked": .boolean("Whether the host's certificates are refused.").defaulting(to: false),
        ])

    private static let statusSchema = Schema.object(
        "The observed state of the host.",
        [
            "address": .string("The address of the host within its site."),
            "agentVersion": .string("The version of the agent."),
            "bootID": .string("An ID that changes with every boot."),
            "os": .anyObject("The slot, version and digest of the booted operating system."),
            "inventory": .anyObject(
                "The resources of the host: processors, memoryBytes, slotBytes (space for an image in the slot that "
                    + "is not booted), imageRoomBytes (space to download an image)."),
            "publicKeyDigest": .string("The SHA-256 digest of the public key that the host registered with."),
            "certificateExpires": .time("When the host's certificate expires."),
            "registrationToken": .string("The RegistrationToken that the host registered with."),
            "site": .anyObject("How a claimed host reaches the API server of its site."),
            "conditions": .conditions,
        ])
}
