import ContentStore
import CorbelAPI
import Effects
import Helm
import OCI
import Planning
import Revisions

/// Gets what the pure resolver requests from Helm and the registry.
struct RequestFulfiller: Sendable {
    /// How long a chart that has timed out is not run again. Otherwise it could keep Helm from all other charts.
    private static let timeoutMemory = Duration.seconds(600)

    private struct ChartKey: Hashable {
        var project: String
        var request: ChartRequest
    }

    private struct Rendering {
        var result: ResolutionResult
        /// The uptime from which the result no longer counts.
        var expiry: Duration?
    }

    private let registry: any ContentSource
    private let helm: Helm
    private let time: any TimeSource
    /// Only in memory, because values and objects may contain secrets.
    private let renderings = SharedCache<ChartKey, Rendering>(limit: 128 << 20)
    private let helmRuns = AsyncSemaphore(width: 2)

    init(registry: any ContentSource, helm: Helm, time: any TimeSource) {
        self.registry = registry
        self.helm = helm
        self.time = time
    }

    /// Returns the results of `requests`. Throws if one of them may succeed when it is repeated.
    func results(
        of requests: Set<ResolutionRequest>, in project: String
    ) async throws -> [ResolutionRequest: ResolutionResult] {
        try await withThrowingTaskGroup(of: (ResolutionRequest, ResolutionResult).self) { group in
            for request in requests { group.addTask { (request, try await result(of: request, in: project)) } }
            var results: [ResolutionRequest: ResolutionResult] = [:]
            for try await (request, result) in group { results[request] = result }
            return results
        }
    }

    private func result(of request: ResolutionRequest, in project: String) async throws -> ResolutionResult {
        do {
            switch request {
            case .chart(let chart): return try await render(ChartKey(project: project, request: chart))
            case .manifest(let blob):
                return .text(String(decoding: try await registry.bytes(of: blob, in: project), as: UTF8.self))
            case .systemImageDigest(let reference): return try await digest(of: reference, .systemImage, in: project)
            case .kubernetesImageDigest(let reference):
                return try await digest(of: reference, .kubernetesImage, in: project)
            }
        } catch let error as StatusError where [.notFound, .requestEntityTooLarge].contains(error.reason) {
            return .failure("\(error.message); push the pack again with `corbel pack push`")
        }
    }

    private func render(_ key: ChartKey) async throws -> ResolutionResult {
        if let expiry = renderings[key]?.expiry, expiry < time.uptime { renderings.remove(key) }
        let chart = key.request
        let release = Helm.Release(
            name: chart.releaseName, namespace: chart.namespace, kubernetesVersion: chart.kubernetesVersion,
            apiVersions: chart.apiVersions, values: chart.values)
        let rendering = try await renderings.value(for: key) {
            await helmRuns.enter()
            defer { helmRuns.leave() }
            let archive = try await registry.bytes(of: chart.archive, in: key.project)
            let keyBytes = chart.values.encoded.count
            do {
                let (objects, warnings) = try await helm.render(release, archive: archive)
                let bytes = objects.reduce(keyBytes) { $0 + $1.json.encoded.count }
                return (Rendering(result: .objects(objects, warnings: warnings)), bytes)
            } catch let error as StatusError where error.reason == .invalid || error.reason == .timeout {
                let expiry = error.reason == .timeout ? time.uptime + Self.timeoutMemory : nil
                return (Rendering(result: .failure(error.message), expiry: expiry), keyBytes)
            }
        }
        return rendering.result
    }

    private func digest(of reference: String, _ type: MediaType, in project: String) async throws -> ResolutionResult {
        guard let image = ImageReference(reference) else { return .failure("\(reference) is not the name of an image") }
        guard let digest = try await registry.imageFile(image, of: type, in: project) else {
            let noun = type == .systemImage ? "system image" : "Kubernetes image"
            return .failure("the project \(project) has no \(noun) \(reference): add it with `corbel image push`")
        }
        return .text(digest.description)
    }
}
