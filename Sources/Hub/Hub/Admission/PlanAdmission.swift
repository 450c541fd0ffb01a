import APIServer
import ClusterControllers
import ContentStore
import CorbelAPI
import Effects
import Planning
import Reports
import ResourceClient
import Synchronization

/// Gives every client the ``Verdict`` of a change's plan: `kubectl`, Terraform and GitOps tools as well as `corbel`.
///
/// A cluster is refused for the errors that it did not have before. A profile only gets warnings about its clusters,
/// because their changes may follow. See `docs/decisions/verdict.md`.
final class PlanAdmission: AdmissionPlugin {
    /// How long a write waits for its plan. Clients and proxies give up after 30 seconds.
    private static let timeout = Duration.seconds(20)
    /// The most clusters that are planned for a write of their profile.
    private static let clusterLimit = 5
    /// The fields of a cluster's spec that no plan depends on. A pause must never wait for a plan.
    private static let unplanned = [
        EdgeCluster.fields.isPaused.key, EdgeCluster.fields.updatePolicy.key, EdgeCluster.fields.healthPolicy.key,
    ]

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, ClusterProfile.groupKind]
    /// The resolver needs the API server, and so exists only after its plugins.
    let resolver = Mutex<HubResolver?>(nil)
    private let registry: any ContentSource
    private let time: any TimeSource
    /// The warnings of recent writes. A write is admitted again if a controller has changed the object's status.
    private let accepted = Mutex<[[JSONValue]: (warnings: [String], until: Duration)]>([:])

    init(registry: any ContentSource, time: any TimeSource) {
        self.registry = registry
        self.time = time
    }

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard Self.isPlanned(request), known(request) == nil, let resolver = resolver.withLock({ $0 }) else {
            return request.object
        }
        let verdict: Verdict = try await firstResult(of: [
            { @Sendable in try await self.verdict(on: request, resolver) },
            { @Sendable [time] in
                try await time.sleep(for: Self.timeout)
                return Self.unchecked(request, "the plan takes longer than \(Self.timeout.goNotation)")
            },
        ])
        guard verdict.errors.isEmpty else {
            throw request.invalid(verdict.errors.map { FieldError.forbidden("spec", $0.message) })
        }
        let now = time.uptime
        accepted.withLock { all in
            all = all.filter { $0.value.until > now }
            all[Self.key(of: request)] = (verdict.warnings, now + .seconds(2))
        }
        return request.object
    }

    func warnings(_ request: AdmissionRequest) -> [String] { Self.isPlanned(request) ? known(request) ?? [] : [] }

    private func known(_ request: AdmissionRequest) -> [String]? {
        accepted.withLock { $0[Self.key(of: request)] }.flatMap { $0.until > time.uptime ? $0.warnings : nil }
    }

    private static func key(of request: AdmissionRequest) -> [JSONValue] {
        [.string("\(request.object.key)"), request.old?.spec ?? .null, request.object.spec]
    }

    private static func isPlanned(_ request: AdmissionRequest) -> Bool {
        let object = request.object
        guard request.subresource.isEmpty, !request.isFromHub, !object.isDeleting,
            !(request.isDryRun && PlanDraft.plansDryRuns(of: request.manager))
        else { return false }
        guard object.hasKind(EdgeCluster.groupKind) else { return object.spec != request.old?.spec }
        // These bring a spec that their site runs already.
        let cluster = EdgeCluster(object)
        if cluster.isMoving || cluster.awaitsRestore { return false }
        var (before, after) = (request.old?.spec ?? [:], object.spec)
        for key in unplanned { (before[key], after[key]) = (nil, nil) }
        return before != after
    }

    private func verdict(on request: AdmissionRequest, _ resolver: HubResolver) async throws -> Verdict {
        func plan(_ object: Unstructured, for clusters: [String] = []) async throws -> Verdict {
            let draft = try await PlanDraft(
                writing: object, over: request.old, clusters: clusters, client: resolver.client, planning: resolver,
                images: ImageCatalog(registry: registry), now: request.now)
            return Verdict(of: draft.report)
        }
        do {
            guard request.object.hasKind(EdgeCluster.groupKind) else {
                let names = try await clusters(using: ClusterProfile(request.object), resolver.client)
                var verdict = names.isEmpty ? Verdict() : try await plan(request.object, for: names)
                verdict.warnings = verdict.errors.map(\.message) + verdict.warnings
                verdict.errors = []
                return verdict
            }
            var verdict = try await plan(request.object)
            guard let old = request.old, !verdict.errors.isEmpty else { return verdict }
            let known = try await plan(old).errors
            verdict.warnings += verdict.errors.filter(known.contains).map(\.message)
            verdict.errors.removeAll(where: known.contains)
            return verdict
        } catch let error as StatusError {
            return Self.unchecked(request, error.message)
        }
    }

    private func clusters(using profile: ClusterProfile, _ client: any ResourceClient) async throws -> [String] {
        let users = try await client.list(EdgeCluster.self, namespace: profile.namespace).filter { cluster in
            cluster.profiles.contains { $0.profile(among: [profile]) != nil }
        }
        return users.prefix(Self.clusterLimit).map(\.name)
    }

    private static func unchecked(_ request: AdmissionRequest, _ reason: String) -> Verdict {
        var verdict = Verdict()
        verdict.warnings = ["\(request.object.name) was not checked: \(reason); `corbel plan` shows what it leads to"]
        return verdict
    }
}
