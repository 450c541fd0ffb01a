public import CorbelAPI
import Revisions

/// What a host is to ask of a neighbour's BMC. It has the password, so it is never stored.
public struct PowerRequest: Sendable {
    public enum Action: String, Sendable, CaseIterable {
        case status, on, shutdown, off, cycle
        /// Restarts the server from the network, or from the virtual CD in `image`.
        case install
        /// Empties the virtual CD drive.
        case eject
    }

    public let action: Action
    public let image: String?
    /// Whether the power is taken from a member that the site has not drained. Only the hub reads it.
    public let isForced: Bool
    public var bmc = BMC()
    public var credentials: Secret?

    /// Reads `action`, and optionally `force`, `image`, `bmc` and `credentials`.
    ///
    /// - Throws: `badRequest` for an unknown action.
    public init(json: JSONValue) throws(StatusError) {
        guard let action = json["action"]?.stringValue.flatMap(Action.init) else {
            let all = Action.allCases.map(\.rawValue).joined(separator: ", ")
            throw StatusError(.badRequest, "action: must be one of \(all)")
        }
        self.action = action
        image = json["image"]?.stringValue
        isForced = json["force"] == "true"
        bmc = BMC(json: json["bmc"] ?? [:])
        credentials = json["credentials"].map { Secret(json: ["data": $0]) }
    }

    public var json: JSONValue {
        var json: JSONValue = ["action": .string(action.rawValue), "bmc": bmc.json]
        json["image"] = image.map { .string($0) }
        json["credentials"] = credentials.map { secret in
            JSONValue(secret.encodedData.filter { ["username", "password", "ca.crt"].contains($0.key) })
        }
        return json
    }

    /// Returns why a host has to be left alone; `nil` if the request may be sent.
    ///
    /// - Parameter cluster: The cluster that has claimed the host.
    public func blocker(for host: EdgeHost, in cluster: EdgeCluster?) -> String? {
        switch action {
        case .status, .eject: return nil
        case .install: return host.installationBlocker(in: cluster)
        case .on, .cycle, .shutdown, .off:
            let fence = cluster?.fences.first { $0.host == host.name }
            if let fence, [.poweringOff, .evacuating].contains(fence.phase) {
                return "\(host.name) is being fenced, and has to stay off until its volumes have been detached"
            }
            guard action != .on, !isForced, let cluster, cluster.members.contains(host.name) else { return nil }
            // A host that has only lost its link to the hub still runs pods, so the site's report decides.
            guard cluster.reportedHealth == nil else {
                return "the site of \(cluster.name) does not report, so \(host.name) may be in use; pass --force"
            }
            let isDrained = cluster.disruptions.contains { $0.host == host.name && $0.keepsHostOut }
            let isDown = (cluster.health?.findings ?? []).contains {
                [.hostUnreachable, .nodeMissing, .hostBooting].contains($0.reason) && $0.subject?.name == host.name
            }
            if isDrained || isDown { return cluster.quorumRisk(without: host.name) }
            return
                "\(host.name) is running in the cluster \(cluster.name), and is not drained; use `corbel host restart "
                + "\(host.name)`, or first run `corbel host maintain \(host.name)`"
        }
    }
}

extension EdgeHost {
    /// Returns why no machine may be installed under this name; `nil` if one may.
    ///
    /// - Parameter cluster: The cluster that has claimed the host.
    public func installationBlocker(in cluster: EdgeCluster?) -> String? {
        if self.isRevoked { return "\(name) is revoked, and its old key would work again; use another name" }
        guard let cluster, hasRegistered, cluster.members.contains(name) else { return nil }
        return "\(name) is a member of \(cluster.name); first run `corbel cluster remove-host \(cluster.name) "
            + "\(name)`, or, if it no longer starts, delete its Machine at the site; both lose its local volumes"
    }
}
