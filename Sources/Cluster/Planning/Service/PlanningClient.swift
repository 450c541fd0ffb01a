public import ContentStore
public import CorbelAPI
import Digests
public import Effects
public import Revisions
import Synchronization

/// A hub's ``PlanningService``, over HTTP.
///
/// Clusters share their profiles and packs, so a request names objects by digest, and only those that the hub reports
/// as missing are sent. Layers are read from the hub's registry, each once.
public final class PlanningClient: PlanningService {
    /// The start of all paths. The namespace and the operation follow.
    public static let pathPrefix = "/plan/v1/namespaces/"
    private static let progressInterval = Duration.seconds(5)

    private let server: String
    private let http: any HTTPClient
    private let time: any TimeSource
    private let progress: @Sendable (String) -> Void
    private let layers: LayerContentCache
    private let digests = Mutex<[ObjectKey: (object: Unstructured, digest: String)]>([:])

    /// - Parameters:
    ///   - server: The hub's URL, such as `https://hub:7443`.
    ///   - registry: The hub's registry.
    ///   - progress: Receives a line now and then while the hub takes long.
    public init(
        server: String, http: any HTTPClient, registry: any ContentSource, time: any TimeSource,
        progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.server = server
        self.http = http
        self.time = time
        self.progress = progress
        layers = LayerContentCache(source: registry)
    }

    public func resolve(_ request: PlanRequest) async throws -> PlanResolution {
        let response = try await reporting("the hub is fetching and rendering the packs of \(request.cluster.name)") {
            try await self.post("resolve", request)
        }
        return PlanResolution(json: response)
    }

    /// Returns the packs that a request lacks and that the hub finds in its PackRegistries. Their blobs are at the hub.
    public func importedPacks(_ request: PlanRequest) async throws -> [Pack] {
        guard !request.input.missingPacks.isEmpty else { return [] }
        return (try await post("packs", request)["packs"]?.arrayValue ?? []).map { Pack(json: $0) }
    }

    public func check(_ revision: ClusterRevision, of cluster: EdgeCluster) async throws -> ContentCheck {
        let body: JSONValue = ["cluster": cluster.json, "revision": revision.json]
        let response = try await reporting("checking the objects of \(cluster.name)") {
            try await self.post("check", body, in: cluster.namespace)
        }
        return ContentCheck(json: response)
    }

    public func checkProvider(_ request: PlanRequest) async throws -> [Finding] {
        let response = try await reporting("checking the provider of \(request.cluster.name)") {
            try await self.post("provider", request)
        }
        return ContentCheck(json: response).findings
    }

    public func workloads(at cluster: ObjectKey) async throws -> SiteWorkloads {
        let response = try await reporting("requesting the workloads of \(cluster.name) from its site") {
            try await self.post("workloads", ["name": .string(cluster.name)], in: cluster.namespace)
        }
        return SiteWorkloads(json: response)
    }

    public func embedded(_ revision: ClusterRevision) async throws -> ClusterRevision {
        try await reporting("reading the layers of \(revision.name)") { try await self.layers.embedded(revision) }
    }

    /// Sends a request, and the objects of it that the hub does not have.
    func post(_ operation: String, _ request: PlanRequest) async throws -> JSONValue {
        var body: JSONValue = ["cluster": request.cluster.json]
        body["predatesPodSecurity"] = .bool(request.predatesPodSecurity)
        body["newestKubernetes"] = request.newestKubernetes.map { .string("\($0)") }
        return try await post(operation, body, objects: request.objects, in: request.cluster.namespace)
    }

    func post(
        _ operation: String, _ fields: JSONValue, objects: [Unstructured], in namespace: String
    ) async throws -> JSONValue {
        let digests = objects.map(digest(of:))
        var body = fields
        body["objects"] = JSONValue(digests)
        // A load balancer may pass each attempt to another hub.
        for _ in 1...8 {
            let response = try await post(operation, body, in: namespace)
            guard let missing = response["missing"]?.arrayValue else { return response }
            for (object, digest) in zip(objects, digests) where missing.contains(.string(digest)) {
                _ = try await post("objects", object.json, in: namespace)
            }
        }
        throw StatusError(.serviceUnavailable, "the hub is too busy to keep the objects of this plan; try again")
    }

    /// Sends `body` to an operation, and returns the response.
    public func post(_ operation: String, _ body: JSONValue, in namespace: String) async throws -> JSONValue {
        let request = HTTPRequest(
            "POST", "\(server)\(Self.pathPrefix)\(PercentEncoding.encode(namespace))/\(operation)",
            headers: [HTTPRequest.Header("Content-Type", "application/json")], body: body.encoded,
            timeout: .seconds(3600))
        let response = try await http.send(request, limit: 512 << 20)
        let json = try? JSONValue(parsing: response.body)
        if response.status == 200, let json { return json }
        if response.status != 404, let json { throw StatusError(json: json) }
        throw StatusError(.badRequest, "\(server) answers plans with the status \(response.status): only a hub plans")
    }

    private func digest(of object: Unstructured) -> String {
        if let known = digests.withLock({ $0[object.key] }), known.object == object { return known.digest }
        let digest = SHA256Digest.prefixed(of: object.json.encoded)
        digests.withLock { $0[object.key] = (object, digest) }
        return digest
    }

    /// Runs `work`, and reports the activity for as long as it takes.
    func reporting<Value: Sendable>(
        _ activity: String, _ work: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let report: @Sendable () async throws -> Value = { [time, progress] in
            var elapsed = Duration.zero
            while true {
                try await time.sleep(for: Self.progressInterval)
                elapsed += Self.progressInterval
                progress("\(activity) (\(elapsed.goNotation))")
            }
        }
        return try await firstResult(of: [work, report])
    }
}
