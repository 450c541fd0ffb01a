import CorbelAPI
import HTML
import WebUI

/// Links from findings and alerts to the pages that show their causes.
enum Causes {
    static func paragraph(_ finding: HealthStatus.Finding, in cluster: EdgeCluster) -> HTML {
        HTML("p") { HTML([.prose(finding.message + ". "), link(path(of: finding, in: cluster))]) }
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
        case .hostUnreachable, .nodeMissing, .nodeNotReady, .resourceThreshold, .datastoreMemberUnhealthy:
            return ofHost("/diagnosis")
        case .stageFailed, .componentFailing, .hostBooting, .hostLeaving: return ofHost("/logs?unit=corbel-agent")
        case .clockSkew, .clockUnverified: return ofHost("/logs?unit=corbel-chronyd")
        case .hardwareFault: return ofHost("/hardware")
        case .systemRolledBack, .nodeCordoned, .hostInMaintenance: return ofHost("")
        case .systemPodNotReady, .crashLoopBackOff, .imagePullBackOff, .createContainerError:
            return subject.flatMap { ConsolePath.workload($0, of: cluster) } ?? tab("workloads")
        case .layerMissing, .layerNotReady, .profileDrift:
            let words = finding.message.split { " :,".contains($0) }
            let named = zip(words, words.dropFirst()).first { $0.0 == "layer" }?.1
            let layer = cluster.layers?.first { $0.name[...] == named }
            return layer.map { ConsolePath.workloads(of: cluster, "layers", $0.name) } ?? tab("layers")
        case .snapshotOverdue, .restoreDrillFailed, .restoreDrillOverdue: return tab("backups")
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
