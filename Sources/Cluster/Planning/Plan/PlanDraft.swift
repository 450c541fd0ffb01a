public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// Builds the report of `corbel plan` from a server-side dry run and the plans of the affected clusters.
public struct PlanDraft: Sendable {
    /// The most memory that the objects of a plan may take, before and after the change, in bytes.
    private static let footprintLimit = 256 << 20

    public private(set) var report: PlanReport
    private let manifests: [Manifest]
    private let snapshot: PlanSnapshot
    /// The input of each plan in `report.clusters`.
    private var inputs: [PlanInput] = []
    private var images: ImageCatalog
    /// Whether the plans keep the objects of their layers. Those of a fleet would take gigabytes.
    private var keepsLayers = true

    /// Applies the manifests as a dry run, and plans the clusters that they affect.
    ///
    /// - Parameters:
    ///   - manifests: The objects to apply; empty to plan the pending changes of all clusters.
    ///   - cluster: The name of the only cluster to plan; `nil` for all.
    ///   - now: The time against which preflight checks compare expiry dates and maintenance windows.
    /// - Throws: `UserFacingError` if a manifest is invalid, or if the named cluster is missing or cannot be planned.
    init(
        manifests: [Manifest], cluster: String?, applier: ObjectApplier, planning: any PlanningService,
        images: ImageCatalog, now: Timestamp
    ) async throws {
        self.images = images
        self.manifests = try applier.prepare(manifests)
        var applied: [AppliedObject] = []
        var footprint = 0
        for manifest in self.manifests {
            let result = try await applier.dryRun(manifest)
            applied.append(result)
            footprint += result.object.json.footprint + (result.before?.json.footprint ?? 0)
            guard footprint > Self.footprintLimit else { continue }
            throw UserFacingError(
                "the objects take more than \(Self.footprintLimit >> 20) MiB", hint: "plan fewer of them at a time")
        }
        keepsLayers = false
        let namespaces = Set(applied.map(\.object.namespace)).subtracting([""]).union([applier.namespace])
        let client = applier.client
        let requested = namespaces.compactMap { namespace in
            cluster.map { Unstructured(EdgeCluster(namespace: namespace, name: $0)) }
        }
        let objects = applied.map(\.object) + requested
        if !objects.isEmpty, let originals = try await AffectedClusters.of(objects, client) {
            snapshot = try await PlanSnapshot(client, planning: planning, originals: originals, applied: applied)
        } else {
            snapshot = try await PlanSnapshot(client, planning: planning, namespaces: namespaces, applied: applied)
        }
        report = PlanReport(objects: applied, clusters: [])
        guard let cluster else {
            try await planAffectedClusters(now: now)
            return
        }
        let named = snapshot.clusters.filter { $0.name == cluster }
        guard !named.isEmpty else { throw Self.noCluster(cluster, in: namespaces) }
        for cluster in named { try await plan(cluster, now: now) }
    }

    /// Returns what a made-up cluster finds in the first changed profiles that no cluster uses.
    func notesAboutUnusedProfiles() async throws -> [String] {
        let changed = report.objects.filter { $0.action != .unchanged && $0.object.hasKind(ClusterProfile.groupKind) }
        let unused = changed.map { ClusterProfile($0.object) }.filter { profile in
            !snapshot.clusters.contains { cluster in
                cluster.namespace == profile.namespace
                    && cluster.profiles.contains { $0.profile(among: [profile]) != nil }
            }
        }
        var notes: [String] = []
        for (index, profile) in unused.enumerated() {
            // Each check may take several runs of Helm.
            let findings = index < 10 ? try await ProfilePreview.sampleFindings(of: profile, in: snapshot) : nil
            let title = "the profile \(profile.profileName) \(profile.version)"
            notes +=
                findings?.map { "warning: \(title): \($0)" }
                ?? ["no cluster uses \(title), so its values were not checked against its packs"]
        }
        return notes
    }

    /// Makes an edit as a dry run, and plans its cluster. It takes no longer in a project with many clusters.
    ///
    /// - Throws: `StatusError` if the server rejects the edit; `UserFacingError` if the cluster cannot be planned.
    public init(
        edit: ClusterEdit, client: any ResourceClient, planning: any PlanningService, images: ImageCatalog,
        now: Timestamp
    ) async throws {
        self.images = images
        manifests = []
        let applied = try await edit.dryRun(with: client)
        snapshot = try await PlanSnapshot(
            client, planning: planning, originals: [edit.original].compactMap(\.self), applied: applied)
        report = PlanReport(objects: applied, clusters: [])
        for cluster in snapshot.clusters { try await plan(cluster, now: now) }
    }

    /// Plans one cluster after a write that the API server is about to store: that of the cluster, or of its profile.
    ///
    /// - Parameter original: The stored cluster; `nil` for a new one.
    public init(
        original: EdgeCluster?, writing object: Unstructured, client: any ResourceClient,
        planning: any PlanningService, images: ImageCatalog, now: Timestamp
    ) async throws {
        self.images = images
        manifests = []
        let definition = object.hasKind(EdgeCluster.groupKind) ? EdgeCluster.definition : ClusterProfile.definition
        let applied = [AppliedObject(action: .configured, object: object, resource: definition.groupResource)]
        snapshot = try await PlanSnapshot(
            client, planning: planning, originals: [original].compactMap(\.self), applied: applied)
        report = PlanReport(objects: applied, clusters: [])
        try await planAffectedClusters(now: now)
    }

    /// Whether a dry run of this field manager is a part of a plan, which judges all of its objects together.
    public static func plansDryRuns(of manager: String) -> Bool {
        manager == ObjectApplier.fieldManager || manager == ClusterEdit.fieldManager
    }

    private mutating func plan(_ cluster: EdgeCluster, now: Timestamp) async throws {
        let input = try await snapshot.input(for: cluster)
        report.failed += input.secretFailures
        try await add(try await input.plan(), from: input, now: now)
    }

    private static func noCluster(_ name: String, in namespaces: Set<String>) -> UserFacingError {
        var error = UserFacingError.noCluster(name, in: namespaces.sorted().joined(separator: " or "))
        if [".yaml", ".yml", ".json"].contains(where: { name.hasSuffix($0) }) {
            error.hint = "to plan with a file, run `corbel plan -f \(name)`"
        }
        return error
    }

    /// Plans the clusters in the manifests, and the other clusters that would get a new revision.
    private mutating func planAffectedClusters(now: Timestamp) async throws {
        let objects = report.objects.map(\.object)
        let requested = Set(objects.isEmpty ? snapshot.clusters.map(\.key) : objects.map(\.key))
        let namespaces = ChangedClusters.namespaces(ofInputsAmong: objects)
        let candidates = snapshot.clusters.filter { requested.contains($0.key) || namespaces.contains($0.namespace) }
        let updates = try await snapshot.updates(of: candidates)
        for cluster in candidates {
            let input = try await snapshot.input(for: cluster, updates: updates[cluster.key] ?? [])
            let secrets = cluster.referencedSecretNames.map { Secret.key(namespace: cluster.namespace, name: $0) }
            if !requested.isDisjoint(with: [cluster.key] + secrets) { report.failed += input.secretFailures }
            let plan: ClusterPlan
            do {
                plan = try await input.plan()
            } catch let error as UserFacingError {
                // Ignore an unrelated cluster that was already invalid.
                if requested.contains(cluster.key) || EdgeClusterSummary(cluster).validationError == nil {
                    report.failed.append(
                        FailedPlan(cluster: cluster.key, failure: error, lacksObjects: input.lacksObjects))
                }
                continue
            }
            // If the hub has already created the revision, the manifests did not cause it.
            let isNew = plan.hasChanges && plan.revision.name != cluster.latestRevision
            if requested.contains(cluster.key) || isNew { try await add(plan, from: input, now: now) }
        }
    }

    /// Adds a plan to the report, with its preflight findings.
    private mutating func add(_ plan: ClusterPlan, from input: PlanInput, now: Timestamp) async throws {
        var plan = plan
        plan.images = try await images.status(of: plan.revision, after: input.current)
        let content = try await contentCheck(of: plan, from: input)
        let leaving = plan.membership.filter { !$0.joins }.map(\.host)
        if input.before?.isAtSite == true, SiteWorkloads.affects(plan.plan, from: input.current) || !leaving.isEmpty {
            plan.site = try await input.planning.workloads(at: input.cluster.key)
        }
        let successors = MembershipChange.successors(in: plan.membership)
        var checked = plan.site.adding(to: content, for: plan.plan, leaving: leaving, successors: successors)
        let ofProvider = try await providerFindings(of: input)
        if !ofProvider.isEmpty {
            checked = checked ?? ContentCheck()
            checked?.findings += ofProvider
        }
        plan.preflight = input.preflight(of: plan, content: checked, now: now)
        if let failure = plan.objectFailure { report.failed.append(failure) }
        if !keepsLayers { (plan.embeddedRevision, plan.embeddedOrigins) = (plan.revision, []) }
        report.clusters.append(plan)
        inputs.append(input)
    }

    /// Checks a change, or an unchanged revision that hosts have yet to install and that may lack something for them.
    private func contentCheck(of plan: ClusterPlan, from input: PlanInput) async throws -> ContentCheck? {
        let addsHosts = input.before?.isProvisioning == true || plan.membership.contains(where: \.joins)
        guard plan.plan.hasChanges || addsHosts else { return nil }
        var check = try await input.planning.check(plan.revision, of: input.cluster)
        // A site refuses objects while their webhooks are starting, and reports those that it goes on refusing.
        if !plan.plan.hasChanges { check.findings.removeAll { $0.reason == .objectRefused } }
        return check
    }

    /// Checks the provider of a cluster that is being created, or whose spec or credentials change.
    private func providerFindings(of input: PlanInput) async throws -> [Finding] {
        guard let infrastructure = input.cluster.infrastructure else { return [] }
        let key = Secret.key(namespace: input.cluster.namespace, name: infrastructure.credentialsFrom?.name ?? "")
        let secret = snapshot.objects[key]
        let isSettled = input.before?.isProvisioning == false && input.before?.spec == input.cluster.spec
        if isSettled, secret == snapshot.live[key] { return [] }
        let request = PlanRequest(cluster: input.cluster, objects: secret.map { [$0] } ?? [])
        let refusals = try await input.planning.checkProvider(request)
        return refusals + Self.templateFindings(from: input.before?.pools ?? [], to: input.cluster.pools)
    }

    /// Warns of each changed `machineTemplate`, because it replaces no machine.
    static func templateFindings(from old: [HostPool], to new: [HostPool]) -> [Finding] {
        new.compactMap { pool -> Finding? in
            guard let before = old.first(where: { $0.name == pool.name })?.machineTemplate,
                let after = pool.machineTemplate, before.json != after.json
            else { return nil }
            var finding = Finding(json: [:])
            finding.severity = .warns
            finding.message = "the new machineTemplate of the pool \(pool.name) does not change its existing machines"
            finding.remedy =
                pool.role == .controlPlane && pool.replicas == 1
                ? "to replace the only one, grow the pool to three, and then delete its Machine at the site"
                    + ", which loses the host's local volumes"
                : "to replace them, delete their Machines at the site, one at a time, which loses their local volumes"
            return finding
        }
    }

    /// Adds a forecast to each plan with changes, and returns a note for each cluster that cannot have one.
    ///
    /// - Parameter forecast: Returns the outcome of a change's rehearsal; `nil` if there is none yet. The
    ///   change's revisions only refer to their layers.
    mutating func addForecasts(
        _ client: any ResourceClient, _ forecast: (ProposedChange) -> Result<PlanForecast, UserFacingError>?
    ) async throws -> [String] {
        var completed: [String: [ClusterUpdate]] = [:]
        for project in Set(inputs.map(\.cluster.namespace)) {
            completed[project] = try await client.completedUpdates(in: project)
        }
        var notes: [String] = []
        for (index, plan) in report.clusters.enumerated() where plan.plan.hasChanges {
            let input = inputs[index]
            guard let current = input.current else {
                notes.append("\(plan.plan.clusterName) does not exist yet: nothing to rehearse")
                continue
            }
            var change = ProposedChange(
                cluster: input.cluster, from: current, to: plan.revision, plan: plan.plan,
                revisions: input.ownRevisions,
                durations: input.durations.borrowing(for: input.cluster, from: completed[input.cluster.namespace] ?? [])
            )
            change.site = plan.site
            change.findPrecedents(in: input.ownUpdates)
            switch forecast(change) {
            case .success(let found): report.clusters[index].forecast = found
            case .failure(let failure): report.failed.append(FailedPlan(cluster: input.cluster.key, failure: failure))
            case nil: break
            }
        }
        return notes
    }

    /// Returns the plan for `corbel apply --plan`, with the state of every object that it depends on.
    func saved(server: String) -> SavedPlan {
        let written = manifests.map { ($0.object.key, $0.object.apiVersion) }
        let read = inputs.flatMap { input -> [(ObjectKey, String)] in
            let names = Set(input.cluster.profiles.map(\.name))
            let profiles = input.profiles.filter { names.contains($0.profileName) || names.contains($0.name) }
            let packNames = Set(profiles.flatMap(\.layers).compactMap { $0.pack?.name })
            let packs = input.packs.filter { packNames.contains($0.packName) }
            return [(input.cluster.key, input.cluster.apiVersion)] + profiles.map { ($0.key, $0.apiVersion) }
                + packs.map { ($0.key, $0.apiVersion) } + input.secrets.map { ($0.key, $0.apiVersion) }
                + input.settingsObjects.map { ($0.key, $0.apiVersion) }
        }
        let versions = Dictionary(written + read) { first, _ in first }
        let before = Dictionary(report.objects.map { ($0.object.key, $0.before) }) { first, _ in first }
        return SavedPlan(
            server: server,
            dependencies: versions.sorted { $0.key < $1.key }.map { key, version in
                SavedPlan.Dependency(key, apiVersion: version, before[key] ?? snapshot.live[key])
            },
            objects: manifests.map(\.object), report: report.json)
    }
}
