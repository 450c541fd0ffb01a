import CorbelAPI
import KubeClient
import Reports
import Revisions
import Simulator

/// A plan in progress: what an apply would do according to the server, and how the clusters would change.
struct PlanDraft: Sendable {
    private(set) var report: PlanReport
    private let manifests: [Manifest]
    private let survey: PlanSurvey
    private let bases: [PlanBasis]

    /// - Parameters:
    ///   - cluster: The name of the only cluster to plan; `nil` for all.
    ///   - now: The time by which certificates are checked.
    init(manifests: [Manifest], cluster: String?, _ connection: Connection, now: Timestamp) async throws {
        let (client, kinds) = try await connection.discovering()
        let applier = ObjectApplier(
            client: client, kinds: kinds, namespace: connection.namespace)
        self.manifests = try applier.prepare(manifests)
        var applied: [AppliedObject] = []
        for manifest in self.manifests { applied.append(try await applier.preview(manifest)) }
        let namespaces = Set(applied.map(\.object.namespace)).subtracting([""]).union([connection.namespace])
        survey = try await PlanSurvey(connection.client, namespaces: namespaces, applied: applied)
        let written = Set(applied.map(\.object.key))
        let changed = ChangedClusters.namespaces(ofIngredientsAmong: applied.map(\.object))
        let candidates = survey.clusters.filter { cluster == nil || $0.name == cluster }
        if let cluster, candidates.isEmpty {
            let failure = CommandFailure.noCluster(cluster, in: namespaces.sorted().joined(separator: " or "))
            let isFile = [".yaml", ".yml", ".json"].contains { cluster.hasSuffix($0) }
            guard isFile else { throw failure }
            throw CommandFailure(failure.message, hint: "to plan with a file, run `corbel plan -f \(cluster)`")
        }
        var images = ImageSizes(connection)
        var plans: [ClusterPlan] = []
        var bases: [PlanBasis] = []
        var refused: [RefusedPlan] = []
        func isRequested(_ candidate: EdgeCluster) -> Bool {
            cluster != nil || manifests.isEmpty || written.contains(candidate.key)
        }
        let planned = candidates.filter { isRequested($0) || changed.contains($0.namespace) }
        let updates = try await survey.updates(of: planned)
        for candidate in planned {
            let basis = try await survey.basis(of: candidate, updates: updates[candidate.key] ?? [])
            var plan: ClusterPlan
            do {
                plan = try basis.plan()
            } catch let failure as CommandFailure where cluster == nil {
                // A cluster that was refused before, and still is, has nothing to do with the manifests.
                if isRequested(candidate) || ClusterJudgement(candidate).refusal == nil {
                    refused.append(RefusedPlan(cluster: candidate.key, failure: failure))
                }
                continue
            }
            // The hub knows the latest revision already: that change has nothing to do with the manifests either.
            let isNew = plan.hasChanges && plan.revision.name != candidate.latestRevision
            guard isRequested(candidate) || isNew else { continue }
            plan.imageBytes = try await images.byteCount(of: plan.revision)
            plan.lacksImage = try await images.isMissing(of: plan.revision)
            plan.preflight = basis.preflight(of: plan, now: now)
            plans.append(plan)
            bases.append(basis)
        }
        self.bases = bases
        report = PlanReport(objects: applied, clusters: plans, refused: refused)
    }

    /// Rehearses the change of each plan. Clusters that cannot be rehearsed keep their plans without a forecast.
    mutating func rehearse(progress: @Sendable (String) -> Void) async throws {
        var rehearsal = PlanRehearsal()
        let durations = FleetDurations.shared(bases.map(\.durations))
        for index in report.clusters.indices {
            let (plan, basis) = (report.clusters[index], bases[index])
            guard plan.plan.hasChanges else { continue }
            guard let running = basis.current else {
                progress(
                    "\(plan.plan.clusterName) does not exist yet: only changes to an existing cluster can be rehearsed"
                )
                continue
            }
            progress("rehearsing the change to \(plan.plan.clusterName)")
            let change = ProposedChange(
                cluster: basis.cluster, from: running, to: plan.revision, plan: plan.plan,
                revisions: basis.revisions, durations: durations[index], imageBytes: plan.imageBytes)
            do {
                report.clusters[index].forecast = try await rehearsal.forecast(of: change)
            } catch let refusal as RehearsalRefusal {
                let hint = "to save the plan all the same, run `corbel plan` without --rehearse"
                let failure = CommandFailure("\(refusal)", hint: hint)
                report.refused.append(RefusedPlan(cluster: basis.cluster.key, failure: failure))
            }
        }
    }

    func saved(server: String) -> SavedPlan {
        let written = manifests.map { ($0.object.key, $0.object.apiVersion) }
        let read = bases.flatMap { basis -> [(ObjectKey, String)] in
            let names = Set(basis.cluster.profiles.map(\.name))
            let profiles = basis.profiles.filter { names.contains($0.profileName) || names.contains($0.name) }
            let packNames = Set(profiles.flatMap(\.layers).compactMap { $0.pack?.name })
            let packs = basis.packs.filter { packNames.contains($0.packName) }
            return [(basis.cluster.key, basis.cluster.apiVersion)] + profiles.map { ($0.key, $0.apiVersion) }
                + packs.map { ($0.key, $0.apiVersion) } + basis.secrets.map { ($0.key, $0.apiVersion) }
        }
        let versions = Dictionary(written + read) { first, _ in first }
        let before = Dictionary(report.objects.map { ($0.object.key, $0.before) }) { first, _ in first }
        return SavedPlan(
            server: server,
            grounds: versions.sorted { $0.key < $1.key }.map { key, version in
                SavedPlan.Ground(key, apiVersion: version, before[key] ?? survey.present(key))
            },
            objects: manifests.map(\.object), report: report.json)
    }
}
