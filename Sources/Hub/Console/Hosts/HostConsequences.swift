import CorbelAPI
import Reports
import WebUI

/// What an operation on a host will cause, as sentences.
struct HostConsequences {
    private let host: EdgeHost
    /// `nil` if the host is in no cluster, or the user may not read it.
    private let cluster: EdgeCluster?
    private let now: Timestamp

    init(of host: EdgeHost, _ context: PageContext) async throws {
        let cluster = try await context.cluster(of: host)
        self.host = host
        self.cluster = cluster
        now = context.now
    }

    func restart(staysOff: Bool) -> [String] {
        var effects = host.consumerCluster == nil ? [] : ["The host waits for its turn, and is drained first."]
        effects.append(
            staysOff
                ? "It switches itself off, and counts as in maintenance until a person or its BMC switches it on."
                : "It reboots, and takes pods again once it is ready.")
        if !host.isTrue(.reachable) { effects.append("The host is unreachable. The request expires after an hour.") }
        return effects
    }

    var maintenance: [String] {
        [
            "The host waits for its turn, and is drained. Its page then says that it can be switched off.",
            "It joins no cluster, updates wait for it, it raises no alert, and it is neither fenced nor replaced.",
        ] + unreachableSite
    }

    var endOfMaintenance: [String] {
        var effects = ["The host takes pods and updates again once it is ready."]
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
            return [
                "The hub refuses while `\(name)` uses the host. First remove it from its pool."
                    + " It then loses its local volumes."
            ]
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

    private var unreachableSite: [String] {
        guard let cluster, cluster.isSiteUnreachable else { return [] }
        return ["The site of `\(cluster.name)` is unreachable. The change takes effect there when it reconnects."]
    }
}
