public import CorbelAPI
public import Effects
public import PKI
public import ResourceStore

/// The replacements of a hub's CA and signing keys. The store has the record, encrypted, so that every hub of the store
/// and every backup has it too. A hub copies the current keys to its data directory when it starts.
public struct KeyRotationRecord: Sendable, Hashable {
    static let key: StoreKey = "/.key-rotation"

    /// The keys that have replaced the hub's first ones; empty until a rotation has finished.
    public private(set) var current = HubKeys(files: [:])
    /// The keys that hosts are being told to trust; empty between rotations.
    private(set) var next = HubKeys(files: [:])
    public private(set) var startTime: Timestamp?
    public private(set) var announcements: [KeyAnnouncement] = []
    private var revision: StoreRevision?

    public init(in store: any ResourceStore) async throws {
        guard let entry = try await store.get(Self.key) else { return }
        let json = try JSONValue(parsing: entry.value)
        (current, next) = (HubKeys(json: json["current"] ?? [:]), HubKeys(json: json["next"] ?? [:]))
        startTime = Timestamp(rfc3339: json["startTime"]?.stringValue ?? "")
        announcements = (json["announcements"]?.arrayValue ?? []).map { KeyAnnouncement(json: $0) }
        revision = entry.revision
    }

    /// The CA that hosts are being told to trust; `nil` between rotations.
    public var nextCA: PEM? { next.files["ca.pem"].map { PEM(bytes: $0) } }

    /// Creates the next keys, and announces the next CA.
    public mutating func start(after keys: ServingKeys, now: Timestamp, random: some RandomSource) throws {
        // Some clients find an issuer only by its name.
        let name = "\(DataDirectory.caName) \(announcements.count / 2 + 2)"
        let ca = try CertificateAuthority.selfSigned(commonName: name, now: now, random: random)
        next = try HubKeys(files: [:]).with(ca, as: "ca")
        try next.complete()
        startTime = now
        announcements.append(
            try KeyAnnouncement(
                cas: [ca.certificate], retired: [], revisionKey: keys.revisionSigner.verifier,
                signedBy: keys.revisionSigner))
    }

    /// Makes the next keys the current ones, and announces the end of the old ones.
    public mutating func finish(after keys: ServingKeys) throws {
        guard let ca = nextCA, let key = next.files["revisions.pem"] else { return }
        announcements.append(
            try KeyAnnouncement(
                cas: [ca], retired: [keys.ca.certificate], revisionKey: SignatureVerifier(pem: PEM(bytes: key)),
                signedBy: keys.revisionSigner))
        // A rotation that 0.1.0 has started lacks the key for tokens.
        try next.complete()
        (current, next, startTime) = (next, HubKeys(files: [:]), nil)
    }

    /// - Throws: `conflict` if the record has changed since it was read.
    public func save(in store: any ResourceStore) async throws {
        var json: JSONValue = [
            "current": current.json, "next": next.json, "announcements": .array(announcements.map(\.json)),
        ]
        json["startTime"] = startTime.map { .string($0.rfc3339) }
        let outcome = try await store.put(Self.key, json.encoded, expecting: revision.map { .revision($0) } ?? .absent)
        if case .mismatch = outcome { throw StatusError(.conflict, "the hub's keys have just changed; try again") }
    }
}
