import CorbelAPI
import Reports
import WebUI

/// What an operation on a host will cause, as sentences.
struct HostConsequences {
    private let host: EdgeHost
    /// `nil` if the host is in no cluster, or the user may not read it.
    private let cluster: EdgeCluster?
    /// The names of the cluster's updates that may have started on the host.
    private let updates: [String]
    private let now: Timestamp

    init(of host: EdgeHost, _ context: PageContext) async throws {
        let cluster = try await context.cluster(of: host)
        let open = try await context.find(ClusterUpdate.self, in: host.namespace, names: cluster?.openUpdates ?? [])
        self.host = host
        self.cluster = cluster
        updates = open.filter(\.mayBeUnderWay).map { $0.name }
        now = context.now
    }

    var restart: [String] {
        var effects = ["The machine reboots. It is not drained: any pods on it are down until it is back."]
        effects += controlPlane(whileOff: "Restart control-plane hosts one at a time.")
        effects.append("It refuses while it runs an update or another task, or if the datastore would lose its quorum.")
        if !host.isTrue(.reachable) {
            effects.append("The host is unreachable. It restarts if it reconnects within 15 minutes.")
        }
        return effects
    }

    var maintenance: [String] {
        var effects = [
            "The host joins no cluster, updates that include it wait, and no spare replaces it.",
            "It is neither drained nor switched off.",
        ]
        effects += controlPlane(whileOff: "Switch off only one control-plane host at a time.")
        effects += updates.map { "The update `\($0)` may have started on this host. Check it before you switch off." }
        return effects + unreachableSite
    }

    var endOfMaintenance: [String] {
        var effects = ["Updates reach the host again, and a cluster can use it."]
        if !host.isTrue(.reachable) {
            effects.append("The host is unreachable. If its pool has a spare, that may replace it at once.")
        }
        return effects + unreachableSite
    }

    var revocation: [String] {
        var effects = [
            "The hub accepts nothing from the machine, and sends it nothing. It does not reset the machine.",
            "This is for a machine that was stolen or is gone for good. Do not revoke one that you want to use again.",
        ]
        if let name = host.consumerCluster {
            effects.append("Its site ends its access, and deletes its Node and its pods without a drain.")
            effects.append("It stays in its pool of `\(name)` until you replace it there. Nothing waits for its reset.")
            effects.append("If a provider has created the machine, it is deleted with its disks, and replaced.")
        }
        return effects
    }

    var deletion: [String] {
        if let name = host.consumerCluster {
            return ["The hub refuses while `\(name)` uses the host. First remove it from its pool."]
        }
        if host.isRevoked, let expiry = host.certificateExpiry, now < expiry {
            return ["The hub refuses until the certificate expires on \(expiry.dateAndTime): this record keeps it out."]
        }
        var effects = ["The hub forgets the host with its labels and properties. Any machine can take its name."]
        if host.hasRegistered, !host.isRevoked {
            effects.append("A machine that still runs comes back and waits for approval. To keep it out, revoke it.")
        }
        return effects
    }

    private func controlPlane(whileOff advice: String) -> [String] {
        guard let cluster, cluster.isOfControlPlane(host.name) else { return [] }
        let count = cluster.controlPlaneMembers.count
        guard count > 2 else { return ["While it is off, the Kubernetes API of `\(cluster.name)` is unavailable."] }
        return ["It is one of the \(count) control-plane hosts of `\(cluster.name)`. \(advice)"]
    }

    private var unreachableSite: [String] {
        guard let cluster, cluster.isSiteUnreachable else { return [] }
        return ["The site of `\(cluster.name)` is unreachable. The change takes effect there when it reconnects."]
    }
}
