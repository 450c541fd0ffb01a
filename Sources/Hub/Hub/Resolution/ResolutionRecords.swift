import CorbelAPI
import Digests
import ResourceStore
import Revisions

/// The last valid outcome of each cluster with the digest of its input, so that a restarted hub, or a new leader, need
/// not resolve a whole fleet again.
///
/// A record has no secret values. It names them, and they are taken from the Secrets of the input.
struct ResolutionRecords: Sendable {
    private let records: PrivateRecords
    private let resolver: HubResolver
    private let release: String

    /// - Parameter release: The hub's version. Another release may resolve the same input differently.
    init(store: any ResourceStore, resolver: HubResolver, release: String) {
        records = PrivateRecords(store: store, prefix: "/.resolutions/")
        self.resolver = resolver
        self.release = release
    }

    /// Returns the recorded outcome; `nil` if the input or a tag has changed, or if the registry has lost a layer.
    func outcome(of input: ResolutionInput) async throws -> HubResolver.Outcome? {
        guard let record = try await records.find(Self.name(of: input.cluster.key)),
            let json = try? JSONValue(parsing: Array(record.text.utf8)),
            case .resolved(var resolved) = Resolution(json: json)
        else { return nil }
        let requests = Set(json["tags"]?.arrayValue?.map { ResolutionRequest(json: $0) } ?? [])
        guard let tags = try await resolver.results(of: requests, in: input.cluster.namespace),
            json["input"] == .string(digest(of: input, tags))
        else { return nil }
        resolved.layerSecrets = Self.storedValues(of: resolved.layerSecrets, in: input)
        return try await resolver.outcome(recordedAs: resolved, of: input, tags)
    }

    /// Records an outcome, unless it is invalid, or has secret values that are not stored yet.
    func save(_ outcome: HubResolver.Outcome, of input: ResolutionInput) async throws {
        guard case .resolved(var resolved) = outcome.resolution,
            Self.storedValues(of: resolved.layerSecrets, in: input) == resolved.layerSecrets
        else { return }
        resolved.layerSecrets = resolved.layerSecrets.mapValues { $0.mapValues { _ in "" } }
        var json = Resolution.resolved(resolved).json
        json["tags"] = .array(outcome.tags.keys.map(\.json))
        json["input"] = .string(digest(of: input, outcome.tags))
        try await records.write(json.encodedText, as: Self.name(of: input.cluster.key))
    }

    func remove(of cluster: ObjectKey) async throws {
        if let record = try await records.find(Self.name(of: cluster)) { try await records.remove(record) }
    }

    private static func name(of cluster: ObjectKey) -> String { "\(cluster.namespace)/\(cluster.name)" }

    private func digest(of input: ResolutionInput, _ tags: [ResolutionRequest: EncodedResult]) -> String {
        var keyed = input
        keyed.fingerprintKey = resolver.fingerprintKey(of: input.cluster.namespace)
        let results = tags.map { $0.json.encodedText + $1.json.encodedText + Base64.encode($1.bytes) }.sorted()
        let json: JSONValue = [.string(release), keyed.json, JSONValue(results)]
        return SHA256Digest.prefixed(of: json.encoded)
    }

    /// Returns the same entries with the values that the layers' Secrets have.
    private static func storedValues(
        of entries: [String: [String: String]], in input: ResolutionInput
    ) -> [String: [String: String]] {
        var stored = entries
        for (layer, own) in entries {
            let secret = input.secrets.first { $0.name == ObjectName.layerSecret(layer, of: input.cluster.name) }
            let data: [String: String] = secret?.encodedData ?? [:]
            for key in own.keys {
                let bytes = data[key].flatMap { Base64.decode($0) }
                stored[layer]?[key] = bytes.map { String(repairing: $0) }
            }
        }
        return stored
    }
}
