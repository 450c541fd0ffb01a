/// A lock that expires, used for leader election (coordination.k8s.io/v1 Lease).
public struct Lease: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.coordination, version: "v1", kind: "Lease", plural: "leases",
        schema: .object(
            "A lock that has a holder for a limited time.",
            [
                "spec": .object(
                    "The holder and the duration of the lease.",
                    [
                        "holderIdentity": .string("The identity of the holder."),
                        "leaseDurationSeconds": .int32("How long the lease is valid without renewal, in seconds."),
                        "acquireTime": .microTime("When the holder acquired it."),
                        "renewTime": .microTime("When the holder last renewed it."),
                        "leaseTransitions": .int32("The number of times that the lease has changed its holder."),
                        "strategy": .string("How the holder is chosen."),
                        "preferredHolder": .string("The identity of the preferred holder."),
                    ])
            ]), hasStatus: false,
        columns: [
            .init("Holder", .field(["spec", "holderIdentity"])),
            .age,
        ], isBuiltIn: true)

    public var holder: String {
        get { json["spec", "holderIdentity"]?.stringValue ?? "" }
        set { json["spec", "holderIdentity"] = .string(newValue) }
    }

    /// How often the holder has changed.
    public var transitions: Int {
        get { json["spec", "leaseTransitions"]?.intValue ?? 0 }
        set { json["spec", "leaseTransitions"] = JSONValue(newValue) }
    }

    public var duration: Duration {
        get { .seconds(json["spec", "leaseDurationSeconds"]?.intValue ?? 0) }
        set { json["spec", "leaseDurationSeconds"] = .integer(newValue.components.seconds) }
    }

    public var acquireTime: Timestamp? {
        get { json["spec", "acquireTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) }
        set { json["spec", "acquireTime"] = newValue.map { .string($0.rfc3339Micro) } }
    }

    public var renewTime: Timestamp? {
        get { json["spec", "renewTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) }
        set { json["spec", "renewTime"] = newValue.map { .string($0.rfc3339Micro) } }
    }
}
