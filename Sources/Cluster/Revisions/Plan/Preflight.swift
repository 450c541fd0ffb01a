public import CorbelAPI

/// The problems that would block or endanger the update or the creation of a cluster, as far as the hub knows them.
/// `Finding.Reason` lists the checks.
public struct Preflight: Sendable, Hashable {
    /// A certificate that expires within this time is reported. Renewal is due long before.
    static let minimumCertificateLifetime = Duration.seconds(86_400)

    /// Blocking findings first, then by host in rollout order.
    public let findings: [Finding]
    /// The maintenance window that the change waits for. It is not a finding, because it needs no remedy.
    public let window: AwaitedWindow?
    /// The check of the revision's objects and images, whose findings are among ``findings``.
    public let content: ContentCheck?
    /// The end of life of the target's Kubernetes. It is not a finding, because it does not endanger the change.
    public let endOfLife: EndOfLife?
    /// What the site does if the new OS image cannot reach the hub, as a sentence; `nil` if it does nothing.
    public let fallback: String?
    /// Whether the change needs an approval. Joining hosts need none.
    let awaitsApproval: Bool
    /// Whether the cluster is new, or gets new hosts.
    private let addsHosts: Bool

    /// - Parameters:
    ///   - target: The plan's target revision.
    ///   - joining: The hosts that have yet to join the cluster.
    ///   - isPending: Whether the cluster's creation has not started, so that it takes a change without an update.
    ///   - hosts: The EdgeHosts of the cluster's namespace.
    ///   - updates: The updates of the cluster.
    ///   - revisions: The target revisions of these updates.
    ///   - imageBytes: The size of the target's OS image, if known.
    ///   - poolBytes: The same for pools with values of their own.
    ///   - lacksImage: Whether the hub reports that it does not have the image.
    ///   - lacksKubernetesImage: The same for the Kubernetes image.
    ///   - content: The hub's check of the target's objects and container images.
    public init(
        of plan: UpdatePlan, to target: ClusterRevision, joining: Set<String> = [], isPending: Bool = false,
        cluster: EdgeCluster, hosts: [EdgeHost], updates: [ClusterUpdate], revisions: [ClusterRevision],
        imageBytes: Int64? = nil, poolBytes: [PoolID: Int64] = [:], lacksImage: Bool = false,
        lacksKubernetesImage: Bool = false,
        content: ContentCheck? = nil, now: Timestamp
    ) {
        self.content = content
        endOfLife = EndOfLife(ofKubernetes: target.kubernetesVersion, now: now)
        var ofContent =
            (content?.findings ?? []) + Self.unmetRequirements(of: target, plan, on: hosts, joining: joining)
            + Self.unsupportedWitness(of: cluster, with: target) + Self.unavailableFencing(of: cluster, hosts)
            + Self.outdatedAgents(on: hosts, for: target, plan, of: cluster, joining: joining)
            + Self.addressChanges(of: hosts, by: plan, to: target, in: cluster)
        if let check = EndpointCheck(of: cluster, plan, hosts: hosts) {
            let isNew = (plan.fromRevision == nil || isPending) && !check.hasMembers || check.isPending
            if let finding = check.finding(isNew: isNew, joining: joining) { ofContent.append(finding) }
        }
        awaitsApproval = plan.fromRevision != nil && plan.hasChanges && !isPending
        addsHosts = plan.fromRevision == nil || isPending || !joining.isEmpty
        let impact = awaitsApproval ? plan.hosts.map { $0.impact }.max() : nil
        fallback = awaitsApproval ? Self.fallback(after: plan, to: target, cluster.updatePolicy) : nil
        window = AwaitedWindow(
            before: impact ?? .noOp, changesSettings: awaitsApproval && !plan.diff.settings.isEmpty, in: cluster,
            after: updates, now: now)
        let affected = plan.hosts.filter { $0.impact.touchesHosts || joining.contains($0.name) }
        guard !affected.isEmpty else {
            findings = Self.sorted((plan.hasChanges ? Self.findings(of: cluster, plan) : []) + ofContent)
            return
        }
        let blocking = Self.blockingHosts(plan, cluster, hosts)
        let provisioned = Set(cluster.provisionedHosts)
        let byHost = affected.flatMap { planned -> [Finding] in
            let joins = joining.contains(planned.name)
            let own = target.forPool(planned.poolID)
            let rollback = Rollbacks(from: own, in: planned.poolID, updates, revisions).finding(for: planned)
            guard let host = hosts.first(where: { $0.name == planned.name }) else {
                if provisioned.contains(planned.name) { return [] }
                return [Self.notRegistered(planned.name, joins ? .blocks : .risks), rollback].compactMap(\.self)
            }
            let findings: [Finding?] = [
                joins ? Self.blocker(of: host, joining: cluster) : nil,
                joins ? Self.addressConflict(of: host, joining: cluster, among: hosts) : nil,
                joins ? Self.missingNodeAddress(of: host) : nil, Self.platformMismatch(of: host, with: own),
                Self.unreachable(host, isBlocking: blocking.contains(host.name)), Self.maintenance(of: host),
                Self.expiringCertificate(of: host, now: now),
                planned.impact == .repave
                    ? Self.diskTooSmall(on: host, for: poolBytes[planned.poolID] ?? imageBytes) : nil, rollback,
                planned.impact == .repave ? Self.discardedFiles(on: host, by: own) : nil,
            ]
            return findings.compactMap(\.self)
        }
        let unaffected = hosts.filter { host in
            blocking.contains(host.name) && !affected.contains { $0.name == host.name }
        }
        let forecast = updates.last { $0.toRevision == target.name }.flatMap { ForecastRecord(of: $0) }
        let end = (window?.opensAt ?? now) + max(Self.minimumCertificateLifetime, forecast?.total?.atMost ?? .zero)
        let downloading = affected.filter { $0.impact == .repave || joining.contains($0.name) }
        var all = Self.findings(of: cluster, plan)
        if let finding = Self.expiringCertificate(of: cluster, before: end) { all.append(finding) }
        all += byHost + unaffected.compactMap { Self.unreachable($0, isBlocking: true) }
        if lacksImage, let finding = Self.missingImage(of: target, for: downloading, hosts) { all.append(finding) }
        let needsKubernetes = affected.contains { $0.impact >= .rollingUpgrade || joining.contains($0.name) }
        if lacksKubernetesImage, needsKubernetes { all.append(Self.missingKubernetesImage(of: target)) }
        all += Self.untrustedImages(
            of: target, after: revisions.first { $0.name == plan.fromRevision }, signers: content?.imageSigners ?? [:],
            for: affected, on: hosts, joining: joining)
        findings = Self.sorted(all + ofContent)
    }

    private static func fallback(after plan: UpdatePlan, to target: ClusterRevision, _ policy: UpdatePolicy) -> String?
    {
        let delay = policy.fallbackAfter
        guard plan.hosts.contains(where: { $0.role == .controlPlane && $0.impact == .repave }), delay > .zero,
            plan.downtime == nil || policy.allowsFallbackDowntime, !target.kubernetesImages.isEmpty
        else { return nil }
        return "if no host reaches the hub with the new OS image for \(delay.goNotation), one control-plane host "
            + "reboots into its previous image, and back if that does not help (spec.update.fallbackAfter)"
    }

    private static func sorted(_ findings: [Finding]) -> [Finding] {
        Finding.Severity.allCases.flatMap { severity in findings.filter { $0.severity == severity } }
    }

    /// Checks an existing update. Returns `nil` if `revisions` does not contain its revisions.
    ///
    /// - Parameters:
    ///   - imageBytes: The size of the image; `nil` to use the size in the update's forecast.
    ///   - poolBytes: The same for pools with values of their own.
    ///   - lacksImage: Whether the hub lacks the image; `nil` to use the findings in the update's forecast.
    ///   - lacksKubernetesImage: The same for the Kubernetes image.
    public init?(
        of update: ClusterUpdate, cluster: EdgeCluster, hosts: [EdgeHost], updates: [ClusterUpdate],
        revisions: [ClusterRevision], imageBytes: Int64? = nil, poolBytes: [PoolID: Int64] = [:],
        lacksImage: Bool? = nil,
        lacksKubernetesImage: Bool? = nil, now: Timestamp
    ) {
        guard let from = revisions.first(where: { $0.name == update.fromRevision }),
            let to = revisions.first(where: { $0.name == update.toRevision })
        else { return nil }
        let found = ForecastRecord(of: update)?.findings ?? []
        self.init(
            of: UpdatePlan(update.plan, from: from, to: to), to: to, cluster: cluster, hosts: hosts, updates: updates,
            revisions: revisions, imageBytes: imageBytes ?? update.forecast?.imageBytes, poolBytes: poolBytes,
            lacksImage: lacksImage ?? found.contains { $0.reason == .imageMissing },
            lacksKubernetesImage: lacksKubernetesImage ?? found.contains { $0.reason == .kubernetesImageMissing },
            content: update.forecast?.contentCheck, now: now)
    }

    /// Returns a forecast with the findings. A rehearsal starts with a healthy cluster, so any finding but a
    /// warning makes the forecast unsafe.
    public func completing(_ forecast: ForecastRecord) -> ForecastRecord {
        var completed = forecast
        completed.findings = findings
        completed.contentCheck = content
        if findings.contains(where: { $0.severity != .warns }) { completed.isSafe = false }
        return completed
    }

    /// The findings as a JSON array.
    public var json: JSONValue { .array(findings.map(\.json)) }

    /// The findings as human-readable lines; empty if there are none.
    public var text: String {
        guard !findings.isEmpty else { return "" }
        let drains: [Finding.Reason?] = [
            .podDoesNotFit, .drainBlocked, .podNotReplaced, .workloadsUnknown, .virtualMachineNotMigrated,
            .localVolumeLost, .probeFailing,
        ]
        let title =
            if awaitsApproval {
                "Before you approve:"
            } else if findings.contains(where: { drains.contains($0.reason) }) {
                "Before its hosts can leave:"
            } else {
                addsHosts ? "Before its hosts can join:" : "Problems of the running cluster:"
            }
        let lines = findings.flatMap { ["    \($0.summary)", "        \($0.remedy)"] }
        return ([title] + lines).joined(separator: "\n") + "\n"
    }
}

extension Finding {
    /// One line, such as `blocks: reconciliation of berlin is paused`.
    public var summary: String {
        switch self.severity {
        case .blocks: "blocks: \(self.message)"
        case .risks: "risk: \(self.message)"
        case .warns: "warning: \(self.message)"
        }
    }
}
