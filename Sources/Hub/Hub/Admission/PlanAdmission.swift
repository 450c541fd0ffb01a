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
/// A cluster is refused unless it has errors already. A profile only gets warnings about its clusters,
/// because their changes may follow. See `docs/decisions/verdict.md`.
final class PlanAdmission: AdmissionPlugin {
    /// How long a write waits for its plan. Clients and proxies give up after 30 seconds.
    private static let timeout = Duration.seconds(20)
    /// The most clusters that are planned for a write of their profile.
    private static let clusterLimit = 5
    /// The most plans at a time, of one project and of all. Each holds a slot of the API server, which hosts need too.
    private static let limits = (project: 10, all: 40)
    /// The fields of a cluster's spec that no plan depends on. A pause must never wait for a plan.
    static let unplanned = [
        EdgeCluster.fields.isPaused.key, EdgeCluster.fields.updatePolicy.key, EdgeCluster.fields.healthPolicy.key,
    ]

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, ClusterProfile.groupKind]
    /// The resolver needs the API server, and so exists only after its plugins.
    let resolver = Mutex<HubResolver?>(nil)
    private let registry: any ContentSource
    private let authorizer: any Authorizer
    private let time: any TimeSource
    /// The project of each plan that is being made.
    private let running = Mutex<[String]>([])
    /// The warnings of recent writes. A write is admitted again if a controller has changed the object's status.
    private let accepted = Mutex<[[JSONValue]: (warnings: [String], until: Duration)]>([:])

    init(registry: any ContentSource, authorizer: any Authorizer, time: any TimeSource) {
        self.authorizer = authorizer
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
        // The removal of access must never be refused.
        let old = EdgeCluster(json: request.old?.json ?? [:])
        if Set(cluster.sshAuthorizedKeys).isSubset(of: old.sshAuthorizedKeys) {
            before[EdgeCluster.fields.sshAuthorizedKeys.key] = after[EdgeCluster.fields.sshAuthorizedKeys.key]
        }
        return before != after
    }

    private func verdict(on request: AdmissionRequest, _ resolver: HubResolver) async throws -> Verdict {
        let project = request.object.namespace
        let hasRoom = running.withLock { all in
            guard all.count < Self.limits.all, all.count(where: { $0 == project }) < Self.limits.project else {
                return false
            }
            all.append(project)
            return true
        }
        guard hasRoom else { return Self.unchecked(request, "the hub is busy with other plans") }
        defer { running.withLock { all in _ = all.firstIndex(of: project).map { all.remove(at: $0) } } }

        func plan(from old: EdgeCluster?, writing object: Unstructured) async throws -> Verdict {
            let draft = try await PlanDraft(
                original: old, writing: object, client: resolver.client, planning: resolver,
                images: ImageCatalog(registry: registry), now: request.now)
            return Verdict(of: draft.report)
        }
        do {
            guard request.object.hasKind(EdgeCluster.groupKind) else {
                var all = Verdict()
                for cluster in try await clusters(affectedBy: request, resolver.client) {
                    all.warnings += try await plan(from: cluster, writing: request.object).asWarnings.warnings
                }
                return all
            }
            let old = request.old.map { EdgeCluster($0) }
            let verdict = try await plan(from: old, writing: request.object)
            guard let old, !verdict.errors.isEmpty else { return verdict }
            let wasValid = try await plan(from: old, writing: Unstructured(old)).errors.isEmpty
            return wasValid ? verdict : verdict.asWarnings
        } catch let error as StatusError {
            return Self.unchecked(request, error.message)
        }
    }

    /// Returns the first clusters of a profile, if the user may change them: a plan tells what is at their sites.
    private func clusters(
        affectedBy request: AdmissionRequest, _ client: any ResourceClient
    ) async throws -> [EdgeCluster] {
        let profile = ClusterProfile(request.object)
        let access = RequestAttributes(
            user: request.user, verb: "patch", resource: EdgeCluster.definition.groupResource,
            namespace: profile.namespace)
        guard await authorizer.allows(access) else { return [] }
        let users = try await client.list(EdgeCluster.self, namespace: profile.namespace).filter { cluster in
            cluster.profiles.contains { $0.profile(among: [profile]) != nil }
        }
        return Array(users.prefix(Self.clusterLimit))
    }

    private static func unchecked(_ request: AdmissionRequest, _ reason: String) -> Verdict {
        var verdict = Verdict()
        verdict.warnings = ["\(request.object.name) was not checked: \(reason); `corbel plan` shows what it leads to"]
        return verdict
    }
}

extension Verdict {
    fileprivate var asWarnings: Verdict {
        var lenient = Verdict()
        lenient.warnings = errors.map(\.message) + warnings
        return lenient
    }
}
