import ContentStore
import CorbelAPI
import Effects
import Helm
import HubRegistry
import ImageFormat
import OCI
import PKI
import Packs
import Planning
import RegistryClient
import Revisions
import Workers

/// Gets what the pure resolver requests from Helm and the registry.
struct RequestFulfiller: Sendable {
    /// How long a chart that has timed out is not run again. Otherwise it could keep Helm from all other charts.
    private static let timeoutMemory = Duration.seconds(600)

    private struct ChartKey: Hashable {
        var project: String
        var request: ChartRequest
    }

    private struct Rendering {
        var result: EncodedResult
        var missedLookups: [String]
        /// The uptime from which the result no longer counts.
        var expiry: Duration?
    }

    private let registry: any ContentSource
    private let importer: any PackImporter
    /// Whether a project accepts only the content of signed bundles.
    private let requiresBundles: @Sendable (_ project: String) async throws -> Bool
    private let helm: Helm
    private let workers: Workers
    private let time: any TimeSource
    /// Only in memory, because values and objects may contain secrets.
    private let renderings = SharedCache<ChartKey, Rendering>(limit: 128 << 20)
    private let imports = SharedCache<[String], Bool>(limit: 1 << 20)
    /// One tenant's slow charts leave a run for the others.
    private let helmRuns = FairSemaphore(width: 3, clientWidth: 2, capacity: .max)

    init(
        registry: any ContentSource, importer: any PackImporter, helm: Helm, workers: Workers, time: any TimeSource,
        requiresBundles: @escaping @Sendable (_ project: String) async throws -> Bool
    ) {
        self.registry = registry
        self.importer = importer
        self.requiresBundles = requiresBundles
        self.helm = helm
        self.workers = workers
        self.time = time
    }

    /// Returns the results of `requests` together with `known` ones; `nil` if they are too large for a worker. Throws
    /// if a request may succeed when it is repeated.
    func results(
        of requests: Set<ResolutionRequest>, addedTo known: [ResolutionRequest: EncodedResult] = [:], in project: String
    ) async throws -> [ResolutionRequest: EncodedResult]? {
        try await withThrowingTaskGroup(of: (ResolutionRequest, EncodedResult).self) { group in
            var (results, waiting) = (known, Array(requests))
            var size = known.values.reduce(0) { $0 + $1.bytes.count }
            func startNext() {
                guard let request = waiting.popLast() else { return }
                group.addTask { (request, try await result(of: request, in: project)) }
            }
            for _ in 0..<2 { startNext() }
            while let (request, result) = try await group.next() {
                results[request] = result
                size += result.bytes.count
                guard size <= Workers.sizeLimit else { return nil }
                startNext()
            }
            return results
        }
    }

    private func result(of request: ResolutionRequest, in project: String) async throws -> EncodedResult {
        do {
            switch request {
            case .chart(let chart): return try await render(ChartKey(project: project, request: chart)).result
            case .missedLookups(let chart):
                let queries = try await render(ChartKey(project: project, request: chart)).missedLookups
                return .text(Array(queries.joined(separator: "\n").utf8))
            case .certificate(let text): return Self.description(ofCertificate: text)
            case .manifest(let blob):
                return .text(try await registry.bytes(of: blob, in: project))
            case .systemImageDigest(let reference, let source):
                if let source, let failure = try await importImage(reference, from: source, into: project) {
                    return failure
                }
                return try await digest(of: reference, .systemImage, in: project)
            case .kubernetesImageDigest(let reference):
                return try await digest(of: reference, .kubernetesImage, in: project)
            case .containerImageDigests(let names): return try await digests(of: names, in: project)
            case .agentImageDigest(let reference): return try await digest(of: reference, .agentImage, in: project)
            }
        } catch let error as StatusError where [.notFound, .requestEntityTooLarge].contains(error.reason) {
            return .failure("\(error.message); push the pack again with `corbel pack push`")
        }
    }

    private func render(_ key: ChartKey) async throws -> Rendering {
        if let expiry = renderings[key]?.expiry, expiry < time.uptime { renderings.remove(key) }
        let chart = key.request
        return try await renderings.value(for: key) {
            let tenant = TenantName(ofProject: key.project).rawValue
            _ = await helmRuns.enter(tenant)
            defer { helmRuns.leave(tenant) }
            var release = Helm.Release(
                name: chart.releaseName, namespace: chart.namespace, kubernetesVersion: chart.kubernetesVersion,
                apiVersions: chart.apiVersions, values: chart.values)
            (release.revision, release.lookups, release.omitsSalts) = (chart.revision, chart.lookups, chart.omitsSalts)
            let archive = try await registry.bytes(of: chart.archive, in: key.project)
            let keyBytes = chart.values.footprint + JSONValue.object(chart.lookups).footprint
            var missed: [String] = []
            do {
                let (objects, warnings) = try await helm.render(
                    release, archive: archive, workers: workers.serving(key.project)
                ) { missed.append($0) }
                let rendering = Rendering(result: .objects(objects, warnings: warnings), missedLookups: missed)
                return (rendering, keyBytes + objects.count)
            } catch let error as StatusError where error.reason == .invalid || error.reason == .timeout {
                let expiry = error.reason == .timeout ? time.uptime + Self.timeoutMemory : nil
                return (Rendering(result: .failure(error.message), missedLookups: missed, expiry: expiry), keyBytes)
            }
        }
    }

    /// A certificate that cannot be read has an empty description. A failure would make the hub try again and again.
    private static func description(ofCertificate text: String) -> EncodedResult {
        let footer = "-----END CERTIFICATE-----"
        guard let end = text.firstRange(of: footer)?.upperBound,
            let certificate = try? CertificateInfo(pem: PEM(text: String(text[..<end]) + "\n"))
        else { return .text([]) }
        let (start, expiry) = (certificate.validity.notBefore, certificate.validity.notAfter)
        let names = (certificate.dnsNames + certificate.addresses).sorted().joined(separator: ", ")
        return .text(Array("\((expiry - (expiry - start) / 3).rfc3339)\n\(certificate.subject) \(names)".utf8))
    }

    /// Imports an OS image unless the project has it, and returns the failure if the registry refuses that.
    private func importImage(
        _ reference: String, from source: ProviderCredentials, into project: String
    ) async throws -> EncodedResult? {
        guard let image = ImageReference(reference),
            try await registry.imageFile(image, of: .systemImage, in: project) == nil
        else { return nil }
        guard try await !requiresBundles(project) else {
            return .failure(
                "the project \(project) accepts only signed bundles, so the hub does not import \(reference)")
        }
        let login = source.user.isEmpty ? nil : RegistryCredentials(username: source.user, password: source.password)
        do {
            // The clusters of a fleet share one transfer.
            _ = try await imports.value(for: [project, reference]) {
                try await importer.importSystemImage(
                    image, into: project, credentials: login, caBundle: source.certificates)
                return (true, 0)
            }
            imports.remove([project, reference])
            return nil
        } catch let error as StatusError {
            let message = "cannot import \(reference) with providerCredentials: \(error.message)"
            if error.isTransient { throw StatusError(.serviceUnavailable, message) }
            return .failure(message)
        }
    }

    private func digests(of names: [String], in project: String) async throws -> EncodedResult {
        var digests: [String: String] = [:]
        for name in names {
            guard let image = ImageReference(name), let repository = image.mirror(in: project) else { continue }
            digests[name] = try await registry.manifest(image.manifest, in: repository)?.digest.description
        }
        return .text(JSONValue(digests).encoded)
    }

    private func digest(of reference: String, _ type: MediaType, in project: String) async throws -> EncodedResult {
        guard let image = ImageReference(reference) else { return .failure("\(reference) is not the name of an image") }
        guard let digest = try await registry.imageFile(image, of: type, in: project) else {
            let noun = type == .systemImage ? "OS image" : type == .agentImage ? "agent image" : "Kubernetes image"
            for kind in ImageHeader.Kind.allCases
            where try await registry.imageFile(image, of: kind.mediaType, in: project) != nil {
                return .failure("\(reference) is \(kind.noun), and no \(noun): name another image")
            }
            return .failure("the project \(project) has no \(noun) \(reference): add it with `corbel image push`")
        }
        return .text(Array(digest.description.utf8))
    }
}
