public import CorbelAPI

/// The problems that would hold up a change of a cluster or put it at risk, as far as the hub knows them beforehand.
/// Creating a cluster is such a change too.
///
///     reason               condition
///     ClusterPaused        the cluster's reconciliation is paused
///     HostUnknown          a host that is to join, or that the update disrupts, has never registered
///     HostTaken            a host that is to join belongs to another cluster
///     HostNotApproved      a host that is to join has not been approved yet, or was revoked
///     HostSilent           the host is unreachable; this blocks if its pool tolerates no further missing host
///     HostInMaintenance    the host is in maintenance
///     FailedHere           the host rolled back from this operating system when it last had it, and refuses it; or
///                          it rolled back from this version of Kubernetes
///     CertificateExpires   the host's certificate expires within a day, though agents renew theirs long before that;
///                          or the first of Kubernetes' own expires within a day or before the forecast end of the
///                          update, though hosts renew those a month before
///     QuorumOneShort       etcd cannot spare a member: one is unhealthy, or there are only two
///     EndpointMissing      the new cluster's control plane has several hosts, and clients would know only one of them
///     ImageMissing         the hub does not have the image of the operating system, and a host has to fetch it
///     DiskTooSmall         the image does not fit into the host's slot, or the host has no room to fetch it
///     DiskFull             the cluster reports a disk that is almost full
///     ClusterUnwell        a node or a layer is not ready, or containers do not start
///     HealthUnknown        the site is unreachable
public struct Preflight: Sendable, Hashable {
    public enum Severity: String, Sendable, Hashable {
        /// The update does not complete until the remedy is applied.
        case blocks = "Blocks"
        /// The update may complete late, or not at all.
        case risks = "Risks"
    }

    public struct Finding: Sendable, Hashable {
        public var severity: Severity
        /// One word in CamelCase that programs branch on.
        public var reason: String
        /// The host concerned, if any.
        public var host: String?
        public var message: String
        /// What has to happen for the finding to go away.
        public var remedy: String
    }

    private static let imageMissing = "ImageMissing"

    /// The remaining lifetime below which a certificate that has not been renewed is reported.
    private static let expiry = Duration.seconds(86_400)

    /// Blocking findings first, then by host in the order of the rollout.
    public let findings: [Finding]
    /// The maintenance window that the change waits for, which is no finding: it opens by itself.
    public let window: AwaitedWindow?
    /// Whether the change needs an approval. Hosts that join need none.
    let awaitsApproval: Bool

    /// - Parameters:
    ///   - target: The revision that the plan leads to.
    ///   - joining: The hosts that have yet to join the cluster.
    ///   - hosts: The EdgeHosts of the cluster's namespace.
    ///   - updates: The updates of the cluster.
    ///   - revisions: The revisions that these updates led to.
    ///   - imageBytes: The size of the target's operating-system image, if known.
    ///   - lacksImage: Whether the hub reports that it does not have the image.
    public init(
        of plan: UpdatePlan, to target: ClusterRevision, joining: Set<String> = [], cluster: EdgeCluster,
        hosts: [EdgeHost], updates: [ClusterUpdate], revisions: [ClusterRevision], imageBytes: Int64? = nil,
        lacksImage: Bool = false, now: Timestamp
    ) {
        awaitsApproval = plan.fromRevision != nil && plan.hasChanges
        let impact = awaitsApproval ? plan.hosts.map(\.impact).max() : nil
        window = AwaitedWindow(before: impact ?? .noOp, in: cluster, after: updates, now: now)
        let touched = plan.hosts.filter { $0.impact.touchesHosts || joining.contains($0.host.name) }
        guard !touched.isEmpty else {
            findings = plan.hasChanges ? Self.findings(of: cluster, plan) : []
            return
        }
        let holdingUp = Self.hostsHoldingUp(plan, cluster, hosts)
        let digest = ImageDigest.of(reference: target.osImage)
        let refusing = Self.hostsRolledBack(
            from: revisions.filter { ImageDigest.of(reference: $0.osImage) == digest }, in: updates)
        let failing = Self.hostsRolledBack(
            from: revisions.filter { $0.kubernetesVersion == target.kubernetesVersion }, in: updates)
        let byHost = touched.flatMap { planned -> [Finding] in
            let joins = joining.contains(planned.host.name)
            let host = hosts.first { $0.name == planned.host.name }
            let own =
                host.map { host in
                    Self.findings(
                        of: host, joining: joins ? cluster : nil, holdsUp: holdingUp.contains(host.name), now: now)
                }
                ?? [Self.unknown(planned.host.name, joins ? .blocks : .risks)]
            let room = planned.impact == .repave ? host.flatMap { Self.room(on: $0, for: imageBytes) } : nil
            let failure: Finding? =
                switch planned.impact {
                case .repave where refusing.contains(planned.host.name): Self.failedHere(planned.host.name, target)
                case .rollingUpgrade where failing.contains(planned.host.name):
                    Self.failedUpgrade(planned.host.name, target)
                default: nil
                }
            return own + [room, failure].compactMap(\.self)
        }
        let forecast = updates.last { $0.toRevision == target.name }.flatMap { UpdateForecast(of: $0) }?.total?.atMost
        let end = (window?.opensAt ?? now) + max(Self.expiry, forecast ?? .zero)
        let fetching = touched.filter { $0.impact == .repave || joining.contains($0.host.name) }.map(\.host.name)
        let image = lacksImage ? Self.missingImage(of: target, for: fetching, hosts) : nil
        let untouched = hosts.filter { host in
            holdingUp.contains(host.name) && !touched.contains { $0.host.name == host.name }
        }.compactMap { Self.silence(of: $0, holdsUp: true) }
        let all =
            Self.findings(of: cluster, plan) + Self.findings(of: cluster.certificates, before: end) + byHost
            + untouched + [image].compactMap(\.self)
        findings = all.filter { $0.severity == .blocks } + all.filter { $0.severity != .blocks }
    }

    /// Checks an existing update; `nil` if `revisions` does not contain its revisions.
    ///
    /// - Parameters:
    ///   - imageBytes: The size of the image; `nil` to use the one in the update's forecast.
    ///   - lacksImage: Whether the hub lacks the image; `nil` to use what was found when the update was rehearsed.
    public init?(
        of update: ClusterUpdate, cluster: EdgeCluster, hosts: [EdgeHost], updates: [ClusterUpdate],
        revisions: [ClusterRevision], imageBytes: Int64? = nil, lacksImage: Bool? = nil, now: Timestamp
    ) {
        guard let from = revisions.first(where: { $0.name == update.fromRevision }),
            let to = revisions.first(where: { $0.name == update.toRevision })
        else { return nil }
        let known = UpdateForecast(of: update)?.findings.contains { $0.reason == Self.imageMissing } ?? false
        self.init(
            of: UpdatePlan(json: update.plan, from: from, to: to), to: to, cluster: cluster, hosts: hosts,
            updates: updates, revisions: revisions,
            imageBytes: imageBytes ?? update.forecast?["fetch", "imageBytes"]?.intValue.map(Int64.init),
            lacksImage: lacksImage ?? known, now: now)
    }

    // MARK: The cluster

    private static func findings(of cluster: EdgeCluster, _ plan: UpdatePlan) -> [Finding] {
        var findings: [Finding] = []
        if cluster.spec["paused"]?.boolValue == true {
            findings.append(
                Finding(
                    severity: .blocks, reason: "ClusterPaused", message: "reconciliation of \(cluster.name) is paused",
                    remedy: "set spec.paused of the EdgeCluster to false"))
        }
        let reasons = cluster.json["status", "health", "reasons"]?.arrayValue ?? []
        func messages(_ reason: String, _ level: String? = nil) -> [String] {
            reasons.filter {
                $0["reason"]?.stringValue == reason && (level == nil || $0["level"]?.stringValue == level)
            }.compactMap { $0["message"]?.stringValue }
        }
        findings += messages("SiteUnreachable").map {
            Finding(
                severity: .risks, reason: "HealthUnknown", message: $0,
                remedy: "restore the link; the update starts as soon as the site receives the approval")
        }
        findings += unhealthy.flatMap { messages($0) }.map {
            Finding(
                severity: .risks, reason: "ClusterUnwell", message: $0,
                remedy: "fix this first, unless the change itself fixes it")
        }
        findings += messages("ResourceThreshold", "Red").map {
            Finding(severity: .risks, reason: "DiskFull", message: $0, remedy: "free some space on the disk")
        }
        return findings + [missingEndpoint(of: cluster, plan)].compactMap(\.self)
            + quorum(of: plan, unhealthy: messages("EtcdMemberUnhealthy") + messages("QuorumLost"))
    }

    /// The reasons of a cluster's health that keep layers from being ready, or budgets from sparing a pod.
    private static let unhealthy = [
        "NodeNotReady", "NodeMissing", "LayerNotReady", "LayerMissing", "CrashLoopBackOff", "ImagePullBackOff",
        "CreateContainerError",
    ]

    /// Returns the unreachable hosts of pools that tolerate no further one: no other host of such a pool is disrupted
    /// before one is back. A host that only the hub cannot reach is not missing at its site.
    private static func hostsHoldingUp(
        _ plan: UpdatePlan, _ cluster: EdgeCluster, _ hosts: [EdgeHost]
    ) -> Set<String> {
        let reasons = cluster.json["status", "health", "reasons"]?.arrayValue ?? []
        guard reasons.contains(where: { ["HostUnreachable", "NodeNotReady"].contains($0["reason"]?.stringValue) })
        else {
            return []
        }
        let silent = Set(hosts.filter { $0.condition("Reachable")?.status == .isFalse }.map(\.name))
        let pools = Dictionary(grouping: plan.hosts) { $0.host.role == .controlPlane ? "" : $0.host.pool }
        return pools.reduce(into: []) { holdingUp, entry in
            let gone = entry.value.map(\.host.name).filter(silent.contains)
            let allowed = cluster.pools.first { $0.role == .worker && $0.name == entry.key }?.maxUnavailable ?? 1
            let isAwaited = entry.value.contains { $0.impact.touchesHosts && !silent.contains($0.host.name) }
            if isAwaited, !gone.isEmpty, gone.count >= allowed { holdingUp.formUnion(gone) }
        }
    }

    /// The endpoint cannot be added later.
    private static func missingEndpoint(of cluster: EdgeCluster, _ plan: UpdatePlan) -> Finding? {
        let isNamed = cluster.spec["network", "controlPlaneEndpoint", "host"] != nil
        guard cluster.phase == .pending, !isNamed, plan.hosts.count(where: { $0.host.role == .controlPlane }) > 2 else {
            return nil
        }
        return Finding(
            severity: .risks, reason: "EndpointMissing",
            message: "kubeconfigs of \(cluster.name) will name a single host, and will not work while it is down",
            remedy: "set spec.network.controlPlaneEndpoint.host to a free address of the site's network; it cannot be "
                + "added once the cluster is being provisioned")
    }

    private static func missingImage(
        of target: ClusterRevision, for names: [String], _ hosts: [EdgeHost]
    ) -> Finding? {
        guard let digest = ImageDigest.of(reference: target.osImage) else { return nil }
        let having = hosts.filter { $0.json["status", "os", "digest"]?.stringValue == digest }.map(\.name)
        guard !Set(names).isSubset(of: having) else { return nil }
        return Finding(
            severity: .blocks, reason: Self.imageMissing, message: "the hub has no image \(digest)",
            remedy: "put it into the hub's images directory (docs/hosts.md), or name another image in the profile")
    }

    private static func findings(of certificate: ExpiringCertificate?, before end: Timestamp) -> [Finding] {
        guard let certificate, certificate.first.expires < end else { return [] }
        let first = certificate.first
        return [
            Finding(
                severity: .risks, reason: "CertificateExpires", host: certificate.host,
                message: "the Kubernetes certificate \(first.name) on \(certificate.host) expires at "
                    + "\(first.expires.rfc3339), perhaps before the update is complete, and has not been renewed",
                remedy: "see the control plane's condition CertificatesValid; to renew it now, set "
                    + "spec.certificates.renewAfter of the EdgeCluster to the current time")
        ]
    }

    private static func quorum(of plan: UpdatePlan, unhealthy: [String]) -> [Finding] {
        let members = plan.hosts.filter { $0.host.role == .controlPlane }
        guard plan.fromRevision != nil, members.count > 1, members.contains(where: \.impact.interruptsHosts) else {
            return []
        }
        if members.count == 2 {
            return [
                Finding(
                    severity: .blocks, reason: "QuorumOneShort",
                    message: "etcd has two members and can spare none of them",
                    remedy: "add a third host to the control plane")
            ]
        }
        return unhealthy.map {
            Finding(
                severity: .blocks, reason: "QuorumOneShort", message: $0,
                remedy: "restore the health of every etcd member; until then, no control-plane host is updated")
        }
    }

    // MARK: Hosts

    /// Returns what keeps a cluster from claiming a host.
    private static func obstacle(to host: EdgeHost, joining cluster: EdgeCluster) -> Finding? {
        if let other = host.consumerCluster, other != cluster.name {
            return Finding(
                severity: .blocks, reason: "HostTaken", host: host.name,
                message: "\(host.name) belongs to the EdgeCluster \(other); a host serves one cluster",
                remedy: "name another host in the pool, or remove this one from \(other)")
        }
        if host.isRevoked {
            return Finding(
                severity: .blocks, reason: "HostNotApproved", host: host.name, message: "\(host.name) is revoked",
                remedy: "name another host in the pool, or clear spec.revoked of this one")
        }
        guard !host.isApproved else { return nil }
        return Finding(
            severity: .blocks, reason: "HostNotApproved", host: host.name, message: "\(host.name) is not approved",
            remedy: "compare its key, then run `corbel host approve \(host.name) -n \(host.namespace)`"
        )
    }

    private static func unknown(_ host: String, _ severity: Severity) -> Finding {
        Finding(
            severity: severity, reason: "HostUnknown", host: host, message: "no EdgeHost has the name \(host)",
            remedy: "register it, or remove it from the pool")
    }

    /// - Parameter holdsUp: Whether no other host of its pool is disrupted while this one is unreachable.
    private static func silence(of host: EdgeHost, holdsUp: Bool) -> Finding? {
        guard let reachable = host.condition("Reachable"), reachable.status != .isTrue else { return nil }
        let since = reachable.lastTransitionTime.map { " since \($0.rfc3339)" } ?? ""
        let effect =
            holdsUp
            ? "no other host of its pool can be updated before it is back"
            : "the update waits for it when its turn comes"
        return Finding(
            severity: holdsUp ? .blocks : .risks, reason: "HostSilent", host: host.name,
            message: "\(host.name) has not been heard from\(since): \(effect)", remedy: "bring it back, or replace it")
    }

    private static func findings(
        of host: EdgeHost, joining cluster: EdgeCluster?, holdsUp: Bool, now: Timestamp
    ) -> [Finding] {
        var findings = [cluster.flatMap { obstacle(to: host, joining: $0) }, silence(of: host, holdsUp: holdsUp)]
            .compactMap(\.self)
        if host.isInMaintenance {
            findings.append(
                Finding(
                    severity: .blocks, reason: "HostInMaintenance", host: host.name,
                    message: "\(host.name) is in maintenance, and is left alone until that ends",
                    remedy: "once the machine is back, run `corbel host maintain \(host.name) --end "
                        + "-n \(host.namespace)`"))
        }
        if let end = host.certificateExpiry, end < now + expiry {
            let tense = end < now ? "expired" : "expires"
            findings.append(
                Finding(
                    severity: .risks, reason: "CertificateExpires", host: host.name,
                    message: "the certificate of \(host.name) \(tense) at \(end.rfc3339), and has not been renewed",
                    remedy: "check that the host can reach the hub"))
        }
        return findings
    }

    /// Returns a finding if a host has no room for an image, in its slot or where it fetches images.
    private static func room(on host: EdgeHost, for imageBytes: Int64?) -> Finding? {
        guard let imageBytes else { return nil }
        let inventory = host.json["status", "inventory"]
        for (field, place) in [("slotBytes", "the slot"), ("imageRoomBytes", "the disk for downloaded images")] {
            guard let room = inventory?[field]?.intValue, Int64(room) < imageBytes else { continue }
            let (needed, there) = (ByteCount.text(imageBytes), ByteCount.text(Int64(room)))
            return Finding(
                severity: .blocks, reason: "DiskTooSmall", host: host.name,
                message: "the image needs \(needed), and \(place) on \(host.name) has room for \(there)",
                remedy: field == "slotBytes"
                    ? "use a smaller image, or a host with larger slots" : "free some space on the disk"
            )
        }
        return nil
    }

    private static func failedHere(_ host: String, _ target: ClusterRevision) -> Finding {
        Finding(
            severity: .blocks, reason: "FailedHere", host: host,
            message: "\(host) rolled back from the operating system \(target.osVersion) before, and refuses it",
            remedy: "use another image, or allow another attempt when the rollout halts there")
    }

    private static func failedUpgrade(_ host: String, _ target: ClusterRevision) -> Finding {
        Finding(
            severity: .risks, reason: "FailedHere", host: host,
            message: "\(host) rolled back from Kubernetes \(target.kubernetesVersion) before",
            remedy: "make sure that the cause is gone: `corbel host logs \(host) -n \(target.namespace)`")
    }

    /// Returns the hosts that rolled back when they last had one of these revisions. A host that has accepted one
    /// since, when it was allowed another attempt, does not count.
    private static func hostsRolledBack(
        from revisions: [ClusterRevision], in updates: [ClusterUpdate]
    ) -> Set<String> {
        let names = Set(revisions.map(\.name))
        let earlier = updates.filter { names.contains($0.toRevision) }
            .map { (start: $0.json["status", "startedAt"]?.stringValue ?? "", update: $0) }
            .sorted { $0.start < $1.start }
        var failed: Set<String> = []
        for host in earlier.flatMap({ $0.update.json["status", "hosts"]?.arrayValue ?? [] }) {
            guard let name = host["name"]?.stringValue else { continue }
            switch host["phase"]?.stringValue {
            case "Reverted" where host["cause"]?.stringValue == "Host": failed.insert(name)
            case "Done": failed.remove(name)
            default: break
            }
        }
        return failed
    }
}
