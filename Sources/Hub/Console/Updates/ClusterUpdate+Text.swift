import CorbelAPI
import HTML
import Reports
import WebUI

extension ClusterUpdate {
    /// The expected effect of the update, in one or two sentences.
    var effect: String { self.plan.effect }

    /// Who has caused the update, as a sentence; empty if no user has.
    var byline: String { self.author.map { "Requested by \($0)." } ?? "" }

    /// The pages above those of the update.
    var breadcrumbs: [PageLink] {
        let cluster = ConsolePath.cluster(namespace, self.clusterName)
        return [PageLink(self.clusterName, cluster), PageLink("Updates", cluster + "/updates")]
    }

    /// The progress of the update, in a sentence.
    var progress: String {
        guard totalHosts > 0 else { return "The site applies the layers, and waits for their workloads." }
        let hosts = orderedHostStatuses.filter { $0.isInProgress }.map { "\($0.name): \($0.phaseName)" }
        return completion + (hosts.isEmpty ? "." : "; \(hosts.joined(separator: ", ")).")
    }

    /// Why the update has halted; `nil` if it has not, or has ended since.
    var haltReason: String? {
        guard !isFinal, let halted = condition(.halted), halted.status == .isTrue else { return nil }
        return halted.message.isEmpty ? "The update has halted." : halted.message
    }
}

extension PlanRecord {
    /// The expected effect, in one or two sentences.
    var effect: String {
        let hosts = self.hosts.filter { $0.impact.touchesHosts }.map { $0.name }
        guard !hosts.isEmpty else { return "No hosts are affected. \(self.impact.explanation)" }
        let order = hosts.count == 1 ? hosts[0] : "\(hosts.count) hosts in this order: \(hosts.joined(separator: ", "))"
        return "This affects \(order). \(self.impact.explanation)"
    }
}

extension Impact {
    var badge: HTML { .badge(rawValue, interruptsHosts ? .warning : .neutral) }

    /// The consequences for users of the cluster.
    var explanation: String {
        switch self {
        case .noOp: "Nothing restarts."
        case .configReload: "Configuration is reloaded; nothing restarts."
        case .workloadRollout: "Pods restart according to the update strategies of their workloads."
        case .agentRestart: "Corbel's agent is replaced, one host at a time. Pods keep running."
        case .serviceRestart: "Kubernetes components restart, one host at a time."
        case .rollingUpgrade: "Hosts are drained and Kubernetes is upgraded, one host at a time."
        case .reboot: "Hosts are drained and rebooted, one at a time."
        case .repave: "Hosts are drained and boot the new OS image from their other slot, one at a time."
        }
    }
}
