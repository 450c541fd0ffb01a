import ControlLoop
import CorbelAPI
import HostStateMachine

/// The repair of a site whose Kubernetes is down. Agents report outages only once a user has approved one.
extension SimulatedWorld {
    mutating func approveRepair(at site: Int) {
        guard let update = openUpdate(of: site) else { return }
        sites[site].reportsOutages = true
        log("a user approves \(update.name) as a repair")
        hub.change(ClusterUpdate.self, namespace: update.namespace, name: update.name, now: now) {
            $0.approval = UpdateApproval { approval in
                approval.isApproved = true
                approval.revision = update.toRevision
                approval.approver = "somebody"
                approval.allowsDowntime = true
                approval.ignoresWindows = true
                approval.isRepair = true
            }
        }
        acknowledge(update.key, on: .hub)
    }

    /// Writes an agent's outage and repair into its EdgeHost, and gives it the hub's task.
    mutating func exchangeRepair(with host: Int) {
        guard sites[machines[host].site].reportsOutages, let report = machines[host].agent.report else { return }
        let name = machines[host].name
        hub.change(EdgeHost.self, namespace: Self.namespace, name: name, now: now) {
            $0.outage = report.outage
            $0.repairStatus = report.repair
        }
        let task = hub.get(EdgeHost.self, namespace: Self.namespace, name: name)?.assignedTask
        feed(host, .standaloneSpecChanged(HostSpec(task: task)))
    }
}
