import CorbelAPI
import Disruption

// The checks of the cluster as a whole.
extension Preflight {
    /// The health problems that keep a layer from becoming ready, or a disruption budget from allowing an eviction.
    private static let unhealthyReasons: [HealthStatus.Reason] = [
        .nodeNotReady, .nodeMissing, .layerNotReady, .layerMissing, .crashLoopBackOff, .imagePullBackOff,
        .createContainerError,
    ]

    static func findings(of cluster: EdgeCluster, _ plan: UpdatePlan) -> [Finding] {
        let health = cluster.health?.findings ?? []
        func messages(_ reason: HealthStatus.Reason, _ level: HealthStatus.Level? = nil) -> [String] {
            health.filter { $0.reason == reason && (level == nil || $0.level == level) }.map { $0.message }
        }
        var findings: [Finding] = []
        if cluster.isPaused {
            findings.append(
                Finding(
                    .blocks, .clusterPaused, message: "reconciliation of \(cluster.name) is paused",
                    remedy: "set spec.paused of the EdgeCluster to false"))
        }
        findings += messages(.kubernetesDown).map {
            Finding(
                .risks, .kubernetesDown, message: $0,
                remedy: "if this change corrects the cause, approve it as a repair (`corbel approve --repair`): the "
                    + "hub then updates the control-plane hosts one at a time, without a drain")
        }
        findings += messages(.siteUnreachable).map {
            Finding(
                .risks, .healthUnknown, message: $0,
                remedy: "restore the site's connection; the update starts as soon as the site receives the approval")
        }
        findings += faults(of: cluster, plan)
        findings += messages(.nodeCordoned).map {
            Finding(.warns, .nodeCordoned, message: $0, remedy: "at the site, run `kubectl uncordon`")
        }
        findings += messages(.resourceThreshold, .red).map {
            Finding(.risks, .diskFull, message: $0, remedy: "free some space on the disk")
        }
        if let finding = missingEndpoint(of: cluster, plan) { findings.append(finding) }
        return findings + quorum(of: plan, unhealthy: messages(.datastoreMemberUnhealthy) + messages(.quorumLost))
    }

    /// Returns one finding for each workload or node that is not ready. Those of the layers that the update changes
    /// are no risk to it, and a revert is there to remove them. The exception is the pod network, which the update's
    /// hosts need before it reaches the layers.
    private static func faults(of cluster: EdgeCluster, _ plan: UpdatePlan) -> [Finding] {
        let changed = plan.diff.changedLayers
        let isRevert = cluster.revertApproval?.revision == plan.toRevision
        let problems = (cluster.health?.findings ?? []).filter {
            unhealthyReasons.map(Optional.some).contains($0.reason)
        }
        return Fault.all(in: problems).compactMap { fault in
            guard let layer = changed.first(where: { $0.name == fault.layer }) else {
                return Finding(
                    .risks, .clusterUnhealthy, message: fault.message,
                    remedy: "fix this first, unless the update fixes it")
            }
            if layer.type == .cni, plan.diff.hostImpact.interruptsHosts {
                return Finding(
                    .risks, .clusterUnhealthy, message: fault.message,
                    remedy: "first fix this with a change of only the layer \(layer.name): hosts are updated before "
                        + "the layers, and need the pod network")
            }
            if isRevert { return nil }
            return Finding(
                .warns, .clusterUnhealthy, message: fault.message,
                remedy: "the update changes the layer \(layer.name), and completes only if that fixes this")
        }
    }

    /// - Parameter planned: The hosts that have to download the image, unless they have booted it.
    static func missingImage(
        of target: ClusterRevision, for planned: [PlanRecord.Host], _ hosts: [EdgeHost]
    ) -> Finding? {
        let images = planned.flatMap { entry -> [String] in
            let own = target.forPool(entry.poolID).systemImages
            let booted = hosts.first { $0.name == entry.name }?.os.digest
            return digests(of: own).contains { $0 == booted } ? [] : own
        }
        let wanted = digests(of: images)
        guard !wanted.isEmpty else { return nil }
        return Finding(
            .blocks, .imageMissing, message: "the hub has no image \(wanted.joined(separator: ", or no "))",
            remedy: "push it with `corbel image push` (docs/how-to/build-an-os-image.md), or name another image")
    }

    static func missingKubernetesImage(of target: ClusterRevision) -> Finding {
        let wanted = digests(of: target.kubernetesImages)
        return Finding(
            .blocks, .kubernetesImageMissing,
            message: "the hub has no Kubernetes image \(wanted.joined(separator: ", or no "))",
            remedy: "push it with `corbel image push`, or name another image in options.kubernetes.uri")
    }

    private static func digests(of images: [String]) -> [String] {
        Set(images.compactMap { ImageDigest.of(reference: $0) }).sorted()
    }

    static func expiringCertificate(of cluster: EdgeCluster, before end: Timestamp) -> Finding? {
        guard let certificate = cluster.certificates, certificate.expires < end else { return nil }
        return Finding(
            .risks, .certificateExpires, host: certificate.host,
            message: "the Kubernetes certificate \(certificate.name) on \(certificate.host) expires at "
                + "\(certificate.expires.rfc3339), perhaps before the update completes",
            remedy: "see the control plane's condition CertificatesValid; to renew it now, set "
                + "spec.certificates.renewAfter of the EdgeCluster to the current time")
    }

    private static func missingEndpoint(of cluster: EdgeCluster, _ plan: UpdatePlan) -> Finding? {
        guard cluster.phase == .pending, cluster.network?.controlPlaneEndpoint?.host == nil,
            plan.hosts.count(where: { $0.role == .controlPlane }) > 2
        else { return nil }
        return Finding(
            .risks, .endpointMissing,
            message: "kubeconfigs of \(cluster.name) will name a single host, and will not work while it is down",
            remedy: "set spec.network.controlPlaneEndpoint.host to a free address of the site's network")
    }

    /// - Parameter unhealthy: The health messages about the datastore.
    private static func quorum(of plan: UpdatePlan, unhealthy: [String]) -> [Finding] {
        let members = plan.hosts.filter { $0.role == .controlPlane }
        let redundancy = Redundancy(voters: members.count)
        guard plan.fromRevision != nil, redundancy != .single, members.contains(where: { $0.impact.interruptsHosts })
        else {
            return []
        }
        if redundancy == .interdependent {
            return [
                Finding(
                    .blocks, .quorumAtRisk, message: "the datastore has two members, and needs both for its quorum",
                    remedy: "add a third host to the control plane")
            ]
        }
        return unhealthy.map {
            Finding(
                .blocks, .quorumAtRisk, message: $0,
                remedy: "make every datastore member healthy; until then, no control-plane host is updated")
        }
    }
}
