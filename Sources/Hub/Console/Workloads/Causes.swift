import CorbelAPI
import HTML
import WebUI

/// Links from findings and alerts to the pages that show their causes.
enum Causes {
    /// Creates a table with one row for each fault: its object, Kubernetes' reason, and a link to the cause.
    static func table(of findings: [HealthStatus.Finding], in cluster: EdgeCluster) -> HTML {
        let rows = Fault.all(in: findings).map { fault -> [HTML] in
            let cause = fault.cause
            let object = fault.object
            let kind = object.map { $0.kind == EdgeHost.groupKind ? "Host" : $0.kind.kind } ?? "Cluster"
            let namespace = object.map { $0.namespace.isEmpty ? "" : " in \($0.namespace)" } ?? ""
            return [
                HTML([.link(path(of: cause, in: cluster), object?.name ?? cluster.name), .detail(kind + namespace)]),
                .badge(cause.reason?.rawValue ?? cause.level.label, cause.level == .red ? .danger : .warning),
                .prose(fault.message.asSentence),
            ]
        }
        return .table(["Object", "Reason", "Details"], rows)
    }

    /// Creates the table of the workloads of some layers, from the site's last report.
    static func table(ofWorkloadsIn layers: [LayerStatus], of cluster: EdgeCluster) -> HTML {
        let faults = Fault.all(in: cluster.lastKnownHealth?.findings ?? [])
        let workloads = layers.flatMap { layer in layer.workloads.map { (layer: layer.name, workload: $0) } }
        let rows = workloads.prefix(SiteClient.listLimit).map { layer, workload -> [HTML] in
            let cause = faults.first { $0.object == workload.key }?.cause
            let page = cause.map { path(of: $0, in: cluster) } ?? ConsolePath.workload(workload.key, of: cluster)
            let isReady = cause == nil && workload.ready >= workload.desired
            let failure = cause?.reason.flatMap { $0.check == .podStatus ? $0.rawValue : nil }
            let state =
                failure.map { HTML.badge($0, .danger) }
                ?? .badge(isReady ? "Ready" : "Progressing", isReady ? .success : .progress)
            return [
                HTML([.link(page ?? "/", workload.name), .detail("\(workload.kind) in \(workload.namespace)")]),
                HTML(text: layer), HTML(text: "\(workload.ready) of \(workload.desired)"), state,
            ]
        }
        return .table(["Workload", "Layer", "Ready pods", "State"], rows)
    }

    /// Returns a link that leads to the cause of an alert as it is when the user follows the link.
    static func link(toCauseOf alert: ClusterAlert, in log: AlertLog) -> HTML {
        if log.name == AlertLog.projectName { return link(Section.patches.path) }
        return link(ConsolePath.of(["clusters", log.namespace, log.name, "alerts", alert.name, "cause"]))
    }

    static func redirect(_ context: PageContext) async throws -> Outcome {
        let cluster = try await context.read(EdgeCluster.self)
        let findings = (cluster.health?.findings ?? []) + (cluster.lastKnownHealth?.findings ?? [])
        let finding = findings.first { $0.reason?.alertName == context.parameter("alert") }
        return .redirect(finding.map { path(of: $0, in: cluster) } ?? ConsolePath.cluster(cluster))
    }

    static func path(of finding: HealthStatus.Finding, in cluster: EdgeCluster) -> String {
        let tab = { ConsolePath.cluster(cluster, page: $0) }
        let subject = finding.subject?.key
        let host = subject.flatMap {
            $0.kind == EdgeHost.groupKind ? ConsolePath.host(cluster.namespace, $0.name) : nil
        }
        let ofHost = { (page: String) in host.map { $0 + page } ?? tab("pools") }
        switch finding.reason {
        case .hostUnreachable, .nodeMissing, .nodeNotReady, .datastoreMemberUnhealthy: return ofHost("/diagnosis")
        case .resourceThreshold: return ofHost(finding.message.contains("of its disk") ? "/diagnosis" : "/usage")
        case .stageFailed, .componentFailing, .hostBooting, .hostLeaving: return ofHost("/logs?unit=corbel-agent")
        case .clockSkew, .clockUnverified: return ofHost("/logs?unit=corbel-chronyd")
        case .hardwareFault: return ofHost("/hardware")
        case .systemRolledBack, .nodeCordoned, .hostInMaintenance: return ofHost("")
        case .systemPodNotReady, .crashLoopBackOff, .imagePullBackOff, .createContainerError, .podUnschedulable:
            return subject.flatMap { ConsolePath.workload($0, of: cluster) } ?? tab("workloads")
        case .layerMissing, .layerNotReady, .profileDrift:
            if let path = subject.flatMap({ ConsolePath.workload($0, of: cluster) }) { return path }
            return finding.layer.map { ConsolePath.workloads(of: cluster, "layers", $0) } ?? tab("layers")
        case .snapshotOverdue, .restoreDrillFailed, .restoreDrillOverdue: return tab("backups")
        case .volumeSnapshotFailed: return tab("layers")
        case .volumeBackupFailed, .volumeBackupOverdue, .volumeRestoring: return tab("backups")
        case .updateHalted: return tab("updates")
        case .siteUnreachable, .siteShutDown, .restored, .more, nil: return tab("history")
        case .kubernetesDown, .quorumLost, .noHosts, .datastoreAlarm, .datastoreNearlyFull: return tab("pools")
        case .dnsUpdateFailed, .caExpires, .certificateExpires, .certificateExpired: return tab("events")
        }
    }

    private static func link(_ path: String) -> HTML { .link(path, "Show the cause") }
}

extension String {
    /// The message of a finding or an error, as a sentence of a page. The name of a host keeps its case.
    var asSentence: String {
        let isName = prefix { $0 != " " }.contains { !$0.isLetter }
        return (isName ? self : prefix(1).uppercased() + dropFirst()) + (hasSuffix(".") ? "" : ".")
    }
}
