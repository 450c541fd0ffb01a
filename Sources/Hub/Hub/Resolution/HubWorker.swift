import CorbelAPI
import Helm
import HubRegistry
import Packs
import Planning
import Profiles
import Revisions
import Workers
import YAML

/// The child process in which a hub unpacks and resolves content.
public enum HubWorker {
    /// The command of `corbel` that calls ``serve()``.
    public static let command = "content-worker"

    /// Performs the hub's jobs until it has no more.
    public static func serve() async throws {
        try await Workers.serve(Helm.jobs + PackDraft.jobs + PatchService.jobs + [validating, resolving])
    }

    private static let resolver = ProfileResolver(parse: TemplateCache().template)
    /// The objects of charts by their digest. Clusters share them, and each needs them in several attempts.
    private static let renderings = SharedCache<String, [Unstructured]>(limit: 128 << 20)

    fileprivate static let validating = WorkerJob("validating the profile") { input in
        WorkerMessage(.array(ProfileResolver.validate(ClusterProfile(json: input.json)).map(\.json)))
    }

    fileprivate static let resolving = WorkerJob("resolving the profiles") { message in
        var input = ResolutionInput(json: message.json)
        for (entry, bytes) in zip(message.json["results"]?.arrayValue ?? [], message.blobs) {
            input.results[ResolutionRequest(json: entry["request"] ?? [:])] = result(entry["result"] ?? [:], bytes)
        }
        let resolution = resolver.resolve(input)
        guard case .resolved(var resolved) = resolution else { return WorkerMessage(resolution.json) }
        var revision = ClusterRevision(json: ["spec": resolved.spec])
        let detached = revision.layers.map(\.detachingContent)
        revision.layers = detached.map { $0.layer }
        resolved.spec = revision.spec
        return WorkerMessage(Resolution.resolved(resolved).json, blobs: detached.compactMap { $0.blob })
    }

    /// Parses an ``EncodedResult``.
    private static func result(_ json: JSONValue, _ bytes: [UInt8]) -> ResolutionResult {
        if let message = json["failure"]?.stringValue { return .failure(message) }
        guard let digest = json["digest"]?.stringValue else { return .text(String(repairing: bytes)) }
        let warnings = json["warnings"]?.stringList ?? []
        if let known = renderings[digest] { return .objects(known, warnings: warnings) }
        do {
            let list = try LayerLimits.content(of: bytes)
            let objects = (list.arrayValue ?? []).map { Unstructured(json: $0) }
            renderings.insert(objects, bytes: list.footprint, for: digest)
            return .objects(objects, warnings: warnings)
        } catch {
            return .failure(error.message)
        }
    }
}

extension Workers {
    /// Returns the problems of a profile that do not depend on a cluster.
    func problems(of profile: ClusterProfile) async throws -> [ProfileProblem] {
        let output = try await serving(profile.namespace).run(HubWorker.validating, WorkerMessage(profile.json))
        return (output.json.arrayValue ?? []).map { ProfileProblem(json: $0) }
    }

    /// Makes one attempt to resolve a cluster. Returns the resolution with layers that refer to blobs, and these blobs.
    func resolve(
        _ input: ResolutionInput, with results: [ResolutionRequest: EncodedResult]
    ) async throws -> (Resolution, blobs: [[UInt8]]) {
        var message = WorkerMessage(input.json, blobs: results.map(\.value.bytes))
        message.json["results"] = .array(results.map { ["request": $0.key.json, "result": $0.value.json] })
        do {
            let output = try await serving(input.cluster.namespace).run(HubWorker.resolving, message)
            return (Resolution(json: output.json), output.blobs)
        } catch let error as StatusError where error.reason == .invalid {
            return (.exceeding(error.message), [])
        }
    }
}
