import CorbelAPI
import Reports
import WebUI

/// What lists show of a ClusterUpdate.
struct UpdateRow: Sendable {
    let namespace: String
    let name: String
    let cluster: String
    let title: String
    let author: String?
    let status: DisplayStatus
    let phase: ClusterUpdate.Phase
    let impact: Impact
    let needsDecision: Bool
    let isApproved: Bool
    let isAborted: Bool
    let isFinal: Bool
    let updatedHosts: Int
    let affectedHosts: Int?

    init(_ update: ClusterUpdate) {
        namespace = update.namespace
        name = update.name
        cluster = update.clusterName
        title = update.title
        author = update.author
        status = DisplayStatus(update)
        phase = update.phase
        impact = update.plan.impact
        needsDecision = update.needsDecision
        isApproved = update.isApproved
        isAborted = update.isAborted
        isFinal = update.isFinal
        updatedHosts = update.updatedHosts
        affectedHosts = update.affectedHosts
    }

    /// The path of the update's page.
    var path: String { ConsolePath.update(namespace, name) }
}
