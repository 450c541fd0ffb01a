import ContentStore
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Digests
import EdgeClusterController
import Effects
import Forecasts
import Helm
import HostRegistration
import HubRegistry
import OCI
import Packs
import Planning
import Provisioning
import ResourceClient
import Revisions
import Workers

/// Resolves clusters, for controllers and plans alike: imports missing packs, has a worker repeat the pure resolver
/// until it requests nothing more, and moves the objects of the layers into the registry.
struct HubResolver: PlanningService {
    /// A resolution that is not pending.
    struct Outcome: Sendable, Equatable {
        var resolution: Resolution
        /// What the tags of OS images referred to.
        var tags: [ResolutionRequest: EncodedResult] = [:]
        /// Whether the same input may have another outcome later, even if no tag moves.
        var isVolatile = false
    }

    let client: any ResourceClient
    let layers: LayerContentCache
    let checker: ContentChecker
    let providers: ProviderAccess
    private let registry: any ContentStore
    private let importer: any PackImporter
    private let fulfiller: RequestFulfiller
    private let secret: [UInt8]
    private let workers: Workers
    private let time: any TimeSource
    private let storage = SharedStorage()
    /// The valid outcomes of plans, by the digest of their input. ``BackgroundResolver`` keeps those of clusters.
    private let outcomes = SharedCache<String, Outcome>(limit: 64 << 20)
    private let commonRequests = CommonRequests()
    private let imports = SharedCache<JSONValue, Pack>(limit: 16 << 20)

    /// - Parameter secret: What the keys of fingerprints are derived from. If it changes, every cluster with secret
    ///   values gets a new revision.
    init(
        client: any ResourceClient, registry: any ContentStore, importer: any PackImporter, helm: Helm,
        workers: Workers,
        secret: [UInt8], dryRuns: SiteDryRuns, providers: ProviderAccess, time: any TimeSource
    ) {
        self.client = client
        self.registry = registry
        self.importer = importer
        self.workers = workers
        self.time = time
        self.secret = secret
        self.providers = providers
        layers = LayerContentCache(source: registry)
        checker = ContentChecker(
            client: client, layers: layers, registry: registry, dryRuns: dryRuns,
            software: SoftwareChecker(client: client, registry: registry))
        fulfiller = RequestFulfiller(registry: registry, importer: importer, helm: helm, workers: workers, time: time) {
            try await client.find(Namespace.self, name: $0)?.annotation(ContentPolicy.keysAnnotation) != nil
        }
    }

    // MARK: Plans

    func resolve(_ request: PlanRequest) async throws -> PlanResolution {
        let registries = Self.registries(of: request)
        var input = request.input
        input.noteRenewals(at: time.now)
        let ofProfiles = try await outcome(of: input, importingFrom: registries, onImport: { _ in }).resolution
        let settings = ResolvedSettings(
            of: request.cluster, in: Snapshot(request.objects),
            fingerprintKey: fingerprintKey(of: request.cluster.namespace),
            readYAML: HubControllers.readYAML)
        switch settings.added(to: ofProfiles) {
        case .resolved(let resolved):
            return .resolved(ResolvedRevision(spec: resolved.spec, warnings: resolved.warnings, steps: resolved.steps))
        case .invalid(let problems): return .invalid(problems.map(\.description))
        case .pending: preconditionFailure("an outcome is never pending")
        }
    }

    /// Returns the packs that ``resolve(_:)`` imports for a request.
    func importedPacks(_ request: PlanRequest) async throws -> [Pack] {
        var packs: [Pack] = []
        _ = try await outcome(of: request.input, importingFrom: Self.registries(of: request)) { packs.append($0) }
        return packs
    }

    private static func registries(of request: PlanRequest) -> [(PackRegistry, Secret?)] {
        request.list(PackRegistry.self).map { registry in
            (registry, request.list(Secret.self).first { $0.name == registry.secretName })
        }
    }

    func check(_ revision: ClusterRevision, of cluster: EdgeCluster) async throws -> ContentCheck {
        try await checker.check(revision, of: cluster)
    }

    func checkProvider(_ request: PlanRequest) async throws -> [Finding] {
        await providers.findings(of: request.cluster, credentials: request.list(Secret.self).first)
    }

    func workloads(at cluster: ObjectKey) async throws -> SiteWorkloads { try await checker.workloads(at: cluster) }

    func embedded(_ revision: ClusterRevision) async throws -> ClusterRevision { try await layers.embedded(revision) }

    // MARK: Controllers

    /// Resolves a stored cluster, and creates the Packs that are imported for it.
    func outcome(ofStored input: ResolutionInput) async throws -> Outcome {
        let namespace = input.cluster.namespace
        var registries: [(PackRegistry, Secret?)] = []
        if !input.missingPacks.isEmpty {
            for registry in try await client.list(PackRegistry.self, namespace: namespace) {
                let names = [registry.secretName].compactMap(\.self)
                let secrets = try await client.find(Secret.self, namespace: namespace, names: names)
                registries.append((registry, secrets.first))
            }
        }
        return try await outcome(of: input, importingFrom: registries, usesCache: false) { pack in
            do {
                _ = try await client.create(pack, by: "corbel")
            } catch let error as StatusError where error.reason == .alreadyExists {
                return
            }
        }
    }

    /// Returns whether the tags of an outcome still refer to the same images.
    func areCurrent(_ tags: [ResolutionRequest: EncodedResult], in project: String) async throws -> Bool {
        try await results(of: Set(tags.keys), in: project) == tags
    }

    /// Returns `nil` if the results are too large.
    func results(
        of tags: Set<ResolutionRequest>, in project: String
    ) async throws -> [ResolutionRequest: EncodedResult]? {
        try await fulfiller.results(of: tags, in: project)
    }

    /// Returns the outcome of an earlier resolution; `nil` if the registry has lost one of its layers.
    func outcome(
        recordedAs resolved: ResolvedRevision, of input: ResolutionInput, _ tags: [ResolutionRequest: EncodedResult]
    ) async throws -> Outcome? {
        let blobs = ClusterRevision(json: ["spec": resolved.spec]).layerContents
        return try await hasAll(blobs, in: input.cluster.namespace)
            ? outcome(.resolved(resolved), of: input, tags) : nil
    }

    // MARK: Importing

    private func outcome(
        of input: ResolutionInput, importingFrom registries: [(PackRegistry, Secret?)], usesCache: Bool = true,
        onImport: (Pack) async throws -> Void
    ) async throws -> Outcome {
        var input = input
        for reference in input.missingPacks {
            do {
                guard let pack = try await pack(reference, from: registries) else { continue }
                try await onImport(pack)
                input.packs.append(pack)
            } catch var error as StatusError {
                error.message = "cannot import the pack \(reference.name) \(reference.version): \(error.message)"
                if error.isTransient { throw StatusError(.serviceUnavailable, error.message) }
                let problem = ProfileProblem(.packNotFound, field: "spec.profiles", error.message)
                return Outcome(resolution: .invalid([problem]), isVolatile: true)
            }
        }
        guard usesCache else { return try await compute(input) }
        return try await outcome(of: input)
    }

    /// Returns the pack from the registry that the reference names; `nil` if it is not there.
    private func pack(_ reference: PackReference, from registries: [(PackRegistry, Secret?)]) async throws -> Pack? {
        for (source, credentials) in registries where reference.registry == source.name {
            let data: JSONValue = credentials?.json["data"] ?? .null
            let key: JSONValue = [.string(source.namespace), .string(source.name), source.spec, data, reference.json]
            if let known = imports[key], try await !hasAll(known.blobs, in: source.namespace) { imports.remove(key) }
            do {
                return try await imports.value(for: key) {
                    let pack = try await importer.pack(reference, from: source, credentials: credentials)
                    return (pack, pack.json.footprint)
                }
            } catch let error as StatusError where error.reason == .notFound {
                continue
            }
        }
        return nil
    }

    // MARK: Resolving

    private func outcome(of input: ResolutionInput) async throws -> Outcome {
        let project = input.cluster.namespace
        var digest = SHA256Digest()
        for json in [input.cluster.json] + input.objects.map(\.json) { digest.update(json.encoded) }
        let key =
            digest.hexadecimal + (input.newestKubernetes.map { "\($0)" } ?? "") + (input.renewalsDueBy?.rfc3339 ?? "")
            + "\(input.predatesPodSecurity)"
        if let known = outcomes[key], try await isCurrent(known, in: project) { return known }
        let outcome = try await compute(input)
        if case .resolved(let resolved) = outcome.resolution {
            let secretBytes = resolved.layerSecrets.values.flatMap(\.values).reduce(0) { $0 + $1.utf8.count }
            outcomes.insert(outcome, bytes: resolved.spec.footprint + secretBytes, for: key)
        }
        return outcome
    }

    /// With a key for each project, plans in one project reveal nothing about the fingerprints in another.
    func fingerprintKey(of project: String) -> [UInt8] {
        Array(SHA256Digest.hexadecimal(of: Array("fingerprints/\(project)/".utf8) + secret).utf8)
    }

    private func compute(_ input: ResolutionInput) async throws -> Outcome {
        let project = input.cluster.namespace
        var input = input
        input.fingerprintKey = fingerprintKey(of: project)
        // A result that this cluster may not even need must not fail it.
        let expected = try? await fulfiller.results(of: commonRequests.expected(for: input), in: project)
        var results = expected?.filter { !$0.value.isFailure } ?? [:]
        while true {
            let (resolution, blobs) = try await workers.resolve(input, with: results)
            guard case .pending(let requests) = resolution else {
                for blob in blobs { try await registry.writeBlob(blob, as: .layerContent, in: .content(of: project)) }
                if case .resolved = resolution { commonRequests.record(Set(results.keys), of: input) }
                return outcome(resolution, of: input, results)
            }
            let new = Set(requests).filter { results[$0] == nil }
            guard !new.isEmpty else { throw StatusError(.internalError, "the resolution makes no progress") }
            guard let all = try await fulfiller.results(of: new, addedTo: results, in: project) else {
                let limit = "\(Workers.sizeLimit >> 20) MiB"
                return Outcome(resolution: .exceeding("the charts and manifests yield more than \(limit): use fewer"))
            }
            results = all
        }
    }

    private func outcome(
        _ resolution: Resolution, of input: ResolutionInput, _ results: [ResolutionRequest: EncodedResult]
    ) -> Outcome {
        let tags = results.filter { $0.key.resolvesTag }
        guard case .resolved(var resolved) = resolution else {
            let isVolatile = results.values.contains(where: \.isFailure) || !input.missingPacks.isEmpty
            return Outcome(resolution: resolution, tags: tags, isVolatile: isVolatile)
        }
        resolved.spec = storage.sharing(Unstructured(ClusterRevision(json: ["spec": resolved.spec]))).spec
        return Outcome(resolution: .resolved(resolved), tags: tags)
    }

    /// Returns whether no tag has moved since, and no blob has been collected.
    private func isCurrent(_ outcome: Outcome, in project: String) async throws -> Bool {
        guard case .resolved(let resolved) = outcome.resolution,
            try await areCurrent(outcome.tags, in: project)
        else { return false }
        return try await hasAll(ClusterRevision(json: ["spec": resolved.spec]).layerContents, in: project)
    }

    private func hasAll(_ blobs: [BlobReference], in project: String) async throws -> Bool {
        for digest in blobs.compactMap({ Digest($0.digest) }) {
            guard try await registry.size(ofBlob: digest, in: .content(of: project)) != nil else { return false }
        }
        return true
    }
}
